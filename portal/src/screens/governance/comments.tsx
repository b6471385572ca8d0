// Comments on a proposal that are no votes.
import { useState } from 'react'
import type { Network } from '../../api/portal'
import type { Notes } from '../../changes/notes'
import { Author } from '../../changes/source_status'
import * as commands from '../../commands'
import { limits, tooLong } from '../../reason'
import { SignDialog } from '../../signing/dialog'
import { Quoted } from '../../signing/reason'
import { DateTime, Field, Panel } from '../../ui/ui'
import { VoterButton } from '../../network/voter'
import { whyTooLate } from './own_vote'

interface Props {
  n: Network
  id: string
  text: string
  digest: string
  ended?: string // the state, once the proposal takes no more comments
  notes: Notes
}

export function Comments({ n, id, text, digest, ended, notes }: Props) {
  const [writing, setWriting] = useState(false)
  const [typed, setTyped] = useState('')
  const comment = typed.trim()
  const fault = tooLong(comment, limits.comment)
  const tooLate = () => (
    <>
      <p>
        <b>The proposal takes no more comments.</b> {whyTooLate(ended!)}
      </p>
      {comment && <Quoted description={comment} />}
    </>
  )
  if (ended && !writing && !notes.comments.length) return null
  return (
    <Panel
      title="Discussion"
      actions={!ended && <VoterButton onPress={() => setWriting(true)}>Add a comment</VoterButton>}
    >
      {notes.comments.map((c, i) => (
        <div key={i} className="tight">
          <p>
            <Author note={c} doubt={notes.doubt} /> <DateTime at={c.created_at * 1000} />
          </p>
          <Quoted description={c.comment} />
        </div>
      ))}
      {!notes.comments.length && <p className="muted">Members can ask and answer here without voting.</p>}
      <SignDialog
        network={n.name}
        title="Comment without a vote"
        open={writing}
        onClose={() => setWriting(false)}
        subject={text}
        tooLate={ended ? tooLate : undefined}
        disabled={!comment || !!fault}
        make={() => ({
          kind: 'comment',
          path: `members/proposals/${id}/notes:submit`,
          proposalId: id,
          text: JSON.stringify({ version: 1, proposal_sha256: digest, comment }),
          cli: commands.comment(n.status.appUri, id),
        })}
        onDone={() => {
          setWriting(false)
          setTyped('')
        }}
      >
        <Field
          label="Your comment"
          rows={4}
          value={typed}
          onChange={setTyped}
          error={fault}
          hint="Signed with your key, and public. You cannot change or remove it."
        />
      </SignDialog>
    </Panel>
  )
}
