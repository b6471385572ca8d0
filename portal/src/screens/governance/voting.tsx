// The buttons of an open proposal, and the dialog that signs a vote.
import { useState } from 'react'
import type * as api from '../../api/portal'
import type { Notes } from '../../changes/notes'
import { SourceReminder } from '../../changes/source_check'
import type { Held } from '../../crypto/keys'
import { acceptBallot, rejectBallot, vote, withdraw } from '../../intents'
import { Button, Field } from '../../ui/ui'
import { memberName } from '../../network/members'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import type { Checked } from './timeline'
import { ForVoters } from '../../network/voter'

type Kind = 'accept' | 'reject' | 'own' | 'withdraw'

const titles: Record<Kind, string> = {
  accept: 'Vote for the proposal',
  reject: 'Vote against the proposal',
  own: 'Vote with your own ballot',
  withdraw: 'Withdraw the proposal',
}

interface Props {
  n: api.Network
  id: string // from the address: the one in p is the server's word
  p: api.Proposal
  members: api.Member[]
  held: Held[]
  text: string
  digest?: string // of the text
  check?: Checked
  source?: { fresh?: Notes; refresh: () => void } // if the proposal has an application
  onConfirmed: (yes: boolean) => void
  onDone: (text: string, state?: string) => void
}

// VoteButtons stands in the title, where no difference that arrives late moves it from under the pointer.
export function VoteButtons({ n, id, p, members, held, text, digest, check, source, onConfirmed, onDone }: Props) {
  const [voting, setVoting] = useState<Kind | ''>('')
  const [own, setOwn] = useState(rejectBallot)
  const ballot = voting === 'accept' ? acceptBallot(digest ?? '') : voting === 'own' ? own : rejectBallot
  const url = n.status.appUri
  const accepting = voting === 'accept' || voting === 'own'
  const begin = (kind: Kind) => {
    source?.refresh() // the server may have kept quiet about a statement since the page was loaded
    setVoting(kind)
  }
  const nameOf = (member: string) =>
    memberName(
      members.find(m => m.memberId === member),
      member,
    )
  return (
    <>
      <ForVoters>
        <Button kind="primary" onPress={() => begin('accept')} disabled={!digest}>
          Accept
        </Button>
        <Button disabled={!digest} onPress={() => begin('reject')}>
          Reject
        </Button>
        <Button disabled={!digest} onPress={() => begin('own')}>
          Write a ballot
        </Button>
        {held.some(k => k.memberId === p.proposerId) && (
          <Button disabled={!digest} kind="quiet" onPress={() => setVoting('withdraw')}>
            Withdraw
          </Button>
        )}
      </ForVoters>
      <SignDialog
        network={n.name}
        open={voting !== ''}
        onClose={() => setVoting('')}
        only={voting === 'withdraw' ? p.proposerId : undefined}
        subject={text}
        disabled={accepting && source && !source.fresh}
        onConfirmed={onConfirmed}
        title={titles[voting || 'accept']}
        make={member =>
          voting === 'withdraw'
            ? toSign('withdrawal', withdraw(url, id), id)
            : toSign('ballot', vote(url, id, member, ballot), id)
        }
        onDone={(r, member) => {
          const now = r.body as api.Proposal | undefined
          setVoting('')
          onDone(
            voting === 'withdraw'
              ? 'The proposal is withdrawn.'
              : `The vote of ${nameOf(member)} is in the ledger${r.txid ? ` at ${r.txid}` : ''}.`,
            now?.proposalState,
          )
        }}
      >
        {check && !check.ok && (
          <p className="s-attention">This browser cannot verify the text of the proposal: {check.why}.</p>
        )}
        {source && voting !== 'withdraw' && <SourceReminder text={text} notes={source.fresh} accepting={accepting} />}
        {voting === 'own' && <Field label="Ballot" rows={8} value={own} onChange={setOwn} />}
      </SignDialog>
    </>
  )
}
