// The buttons of an open proposal, and the dialog that signs a vote.
import { useState } from 'react'
import type * as api from '../../api/portal'
import type { Notes } from '../../changes/notes'
import type { Rollback } from '../../changes/rollback'
import { SourceReminder } from '../../changes/source_check'
import type { Held } from '../../crypto/keys'
import { acceptBallot, rejectBallot, vote, withdraw } from '../../intents'
import { Button, Field, Status } from '../../ui/ui'
import type { Names } from '../../network/names'
import type { Tally } from '../../network/tally'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { ownVoteOf, whyTooLate } from './own_vote'
import type { Checked } from './timeline'
import { ForVoters, useSignedInAs } from '../../network/voter'

type Kind = 'accept' | 'reject' | 'own' | 'withdraw'

const titles: Record<Kind, string> = {
  accept: 'Vote for the proposal',
  reject: 'Vote against the proposal',
  own: 'Vote with your own ballot',
  withdraw: 'Withdraw the proposal',
}

interface Props {
  n: api.Network
  id: string // from the address, and not the server's word
  ended?: string // the state, once the proposal takes no more votes
  proposerId: string
  voters: string[] // the members whose ballots it has
  tally?: Tally
  names: Names
  held: Held[]
  text: string
  digest?: string // of the text
  check?: Checked
  source?: { fresh?: Notes; refresh: () => void } // if the proposal has an application
  rollback?: Rollback
  onConfirmed: (yes: boolean) => void
  onDone: (text: string, state?: string) => void
}

// VoteButtons stands in the title, where no difference that arrives late moves it from under the pointer.
// It stays after the proposal has ended, so that an open dialog can say so.
export function VoteButtons(props: Props) {
  const { n, id, ended, proposerId, voters, names, text, digest, check, source, rollback, onConfirmed, onDone } = props
  const [voting, setVoting] = useState<Kind | ''>('')
  const [own, setOwn] = useState(rejectBallot)
  const ballot = voting === 'accept' ? acceptBallot(digest ?? '') : voting === 'own' ? own : rejectBallot
  const url = n.status.appUri
  const accepting = voting === 'accept' || voting === 'own'
  const withdraws = voting === 'withdraw'
  const begin = (kind: Kind) => {
    source?.refresh() // the server may have kept quiet about a statement since the page was loaded
    setVoting(kind)
  }
  const tooLate = (member: string) => {
    // A ballot can arrive although its response is lost.
    if (!withdraws && voters.includes(member)) return <p>The proposal has your vote, and has ended.</p>
    return (
      <p>
        <b>{withdraws ? 'The proposal is no longer open.' : 'Your vote was not counted.'}</b> {whyTooLate(ended!)}
      </p>
    )
  }
  return (
    <>
      {!ended && (
        <ForVoters>
          <Offers {...props} begin={begin} />
        </ForVoters>
      )}
      <SignDialog
        network={n.name}
        open={voting !== ''}
        onClose={() => setVoting('')}
        only={withdraws ? proposerId : undefined}
        except={withdraws ? undefined : voters}
        tooLate={ended ? tooLate : undefined}
        subject={text}
        disabled={accepting && source && !source.fresh}
        onConfirmed={onConfirmed}
        title={titles[voting || 'accept']}
        make={member =>
          withdraws ? toSign('withdrawal', withdraw(url, id), id) : toSign('ballot', vote(url, id, member, ballot), id)
        }
        onDone={(r, member) => {
          const now = r.body as api.Proposal | undefined
          setVoting('')
          onDone(
            withdraws
              ? 'The proposal is withdrawn.'
              : `The vote of ${names[member] ?? member.slice(0, 8)} is in the ledger${r.txid ? ` at ${r.txid}` : ''}.`,
            now?.proposalState,
          )
        }}
      >
        {check && !check.ok && (
          <p className="s-attention">This browser cannot verify the text of the proposal: {check.why}.</p>
        )}
        {source && !withdraws && (
          <SourceReminder text={text} notes={source.fresh} rollback={rollback} accepting={accepting} />
        )}
        {voting === 'own' && <Field label="Ballot" rows={8} value={own} onChange={setOwn} />}
      </SignDialog>
    </>
  )
}

// Offers shows the user's vote in place of the buttons, once each of the user's keys has voted.
function Offers({ proposerId, voters, tally, held, digest, begin }: Props & { begin: (kind: Kind) => void }) {
  const signedInKey = /^key:(.*)/.exec(useSignedInAs() ?? '')?.[1]
  const mine = held.length ? held.map(k => k.memberId) : signedInKey ? [signedInKey] : []
  const hasVoted = mine.length > 0 && mine.every(member => voters.includes(member))
  const [votesSeen, setVotesSeen] = useState<number>() // when the user chose to vote as another member
  const offer = (kind: Kind, label: string, look?: 'primary' | 'quiet') => (
    <Button kind={look} disabled={!digest} onPress={() => begin(kind)}>
      {label}
    </Button>
  )
  return (
    <>
      {hasVoted && votesSeen !== voters.length ? (
        <>
          <Status tone="healthy">{mine.length > 1 ? 'All your keys have voted' : ownVoteOf(mine[0]!, tally)}</Status>
          {/* Whoever signs in with an account or a token may keep another member's key elsewhere. */}
          {!signedInKey && (
            <Button kind="quiet" onPress={() => setVotesSeen(voters.length)}>
              Vote as another member
            </Button>
          )}
        </>
      ) : (
        <>
          {offer('accept', 'Accept', 'primary')}
          {offer('reject', 'Reject')}
          {offer('own', 'Write a ballot')}
        </>
      )}
      {held.some(k => k.memberId === proposerId) && offer('withdraw', 'Withdraw', 'quiet')}
    </>
  )
}
