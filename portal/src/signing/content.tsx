// The content of a message that is about to be signed, as review.ts reads it, and reasons to hesitate.
import { useQuery } from '@tanstack/react-query'
import { useCallback, useMemo, type ReactNode } from 'react'
import { Link } from 'wouter'
import { splitReason } from '../reason'
import { readBallot, type Ballot } from '../review'
import { Cli, Facts, Hash, Mark, dateTime, plain } from '../ui/ui'
import { kinds } from '../words'
import { ActionList, FullText } from '../changes/changes'
import { clockWarning } from './clock'
import type { Prepared } from './message'
import { Quoted } from './reason'
import type { Subject } from './subject'
import { ActionsTitle } from '../network/described'
import { findDuplicate } from '../network/votes'

const voteOf = (b: Ballot) =>
  b.only ? 'for this text, and no other' : b.vote ? `${b.vote} the proposal` : 'what your script returns'

type Row = [string, ReactNode]

function Given({ rows }: { rows: Row[] }) {
  const given = rows.filter(([, value]) => value)
  return given.length > 0 && <Facts rows={given} />
}

// SignDetails folds the rest of the message. children are other ways to sign it.
export function SignDetails({ prepared, children }: { prepared: Prepared; children: ReactNode }) {
  const m = prepared.message
  const ballot = m.kind === 'ballot' ? readBallot(m.text) : undefined
  const rows: Row[] = [
    ['Message', kinds[m.kind]],
    ['Proposal ID', m.proposalId && <Hash value={m.proposalId} label="the proposal ID" />],
    [
      'State digest',
      m.kind === 'ack' && (
        <>
          <Hash value={JSON.parse(m.text).stateDigest} label="the state digest" /> <Mark kind="reported" />
        </>
      ),
    ],
    ['Member', <Hash value={m.memberId} label="the member ID" />],
    ['Service', <Hash value={m.service} label="the pinned fingerprint" />],
    ['Signed at', dateTime(m.createdAt! * 1000)],
    ['Digest', <Hash value={m.digest} label="the digest" />],
  ]
  return (
    <details>
      <summary>Details for auditors</summary>
      <div className="stack">
        <Given rows={rows} />
        {ballot && <FullText text={ballot.script} />}
        <FullText text={m.text || '(empty: the header says everything)'} />
        <Cli line={prepared.what.cli} />
        {children}
      </div>
    </details>
  )
}

export function SignContent({
  network,
  prepared,
  subject,
  refused,
  sent,
  names,
  keyArgument,
  onLeave,
  onShown,
}: {
  network: string
  prepared: Prepared
  subject?: Subject
  refused: boolean // the ballot needs a confirmed subject
  sent: boolean // an equal proposal can then be this one
  names: Record<string, string>
  keyArgument?: string
  onLeave: () => void
  onShown: (text: string) => void // the actions of this proposal are on the screen
}) {
  const m = prepared.message
  // Without the reason, the list of actions stays as it is while the member types.
  const proposal = useMemo(() => (m.kind === 'proposal' ? splitReason(m.text) : undefined), [m])
  const shown = useCallback(() => onShown(m.text), [onShown, m])
  const duplicate = useQuery({
    queryKey: ['network', network.toLowerCase(), 'duplicate', proposal?.rest],
    enabled: !!proposal && !sent,
    gcTime: 0,
    meta: { signed: true },
    queryFn: async () => (await findDuplicate(network, JSON.parse(m.text))) ?? null,
  })
  const ballot = m.kind === 'ballot' ? readBallot(m.text) : undefined
  const isAbout = m.proposalId && m.kind !== 'ballot' // VotedOn lists the actions of a ballot
  const rows: Row[] = [
    ['Proposal', isAbout && (subject ? <ActionsTitle network={network} actions={subject.actions} /> : '…')],
    ['Vote', ballot && voteOf(ballot)],
    ['Comment', ballot?.comment && <Quoted description={ballot.comment} />],
    ['Reason', proposal?.reason && <Quoted {...proposal.reason} />],
  ]
  return (
    <>
      {proposal && (
        <ActionList
          network={network}
          text={proposal.rest}
          names={names}
          keyArgument={keyArgument}
          open
          onShown={shown}
        />
      )}
      <Given rows={rows} />
      {subject?.confirmed === false && (
        <p className="s-attention">
          No node confirms that this ID belongs to the text that you have read. The message names only the ID, so it
          could count for another proposal.{' '}
          {refused ? (
            <b>This ballot could accept that one, so it cannot be signed. Use Accept, or the command line.</b>
          ) : (
            'It can stop that one, but not accept it.'
          )}{' '}
          Reported cause: “{plain(subject.cause!)}”
        </p>
      )}
      {clockWarning() && <p className="s-attention">{clockWarning()}</p>}
      {duplicate.data && !sent && (
        <p className="s-attention">
          An open proposal has the same actions <Mark kind="reported" />. Votes count for one proposal only:{' '}
          <Link href={`/networks/${network}/proposals/${duplicate.data.proposalId}`} onClick={onLeave}>
            review and vote
          </Link>{' '}
          there instead.
        </p>
      )}
    </>
  )
}
