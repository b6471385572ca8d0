// Carries out members' approvals of a recovery on every page of the network, and says so.
import { useQuery } from '@tanstack/react-query'
import { Fragment, useEffect, useState } from 'react'
import * as db from '../crypto/db'
import { KeyLocked } from '../crypto/unlocked'
import { WaitsForKey } from '../lock/unlock'
import { useBrowserKeys } from '../network/members'
import type { PageProps } from '../network/page'
import { Answer, Doubts, WayOut, isAnswered, Refusal } from '../screens/recovery/doubts'
import { Button, Name, Notice, count, plain } from '../ui/ui'
import type { Withheld } from '../verify/verifier'
import { Unanswered, approvalsOf, carryOn, consentOf, setApproval, signNothingMore, type Approvals } from './approval'
import { Refused, type Consent } from './tasks'

const EVERY = 1500 // milliseconds

export function useApprovals({ n, trust }: PageProps): Approvals {
  const { data, refetch } = useQuery({
    queryKey: ['approvals', n.name.toLowerCase(), trust.current],
    queryFn: () => approvalsOf(n.name, trust.current ?? ''),
  })
  useEffect(() => db.onChange(() => void refetch()), [refetch])
  return data ?? {}
}

export function Approved(p: PageProps) {
  const { n, trust } = p
  const approvals = useApprovals(p)
  const keys = useBrowserKeys().filter(k => approvals[k.memberId])
  const { data: failures } = useQuery({
    queryKey: ['carry on', n.name.toLowerCase(), trust.current],
    enabled: keys.length > 0 && !n.refused?.govern,
    refetchInterval: EVERY,
    refetchIntervalInBackground: true, // other members can take hours
    queryFn: () => carryOn(n.name, trust.current!),
  })
  return keys.map(key => {
    const { memberId, label } = key
    const failure = failures?.[memberId] instanceof KeyLocked ? undefined : failures?.[memberId]
    const refusal = failure instanceof Refused ? failure : undefined
    const approved = approvals[memberId]!
    const accept = (more: Consent) =>
      void setApproval(n.name, memberId, { ...approved, consent: { ...consentOf(approved), ...more } })
    return (
      <Fragment key={memberId}>
        <Notice
          tone={failure ? 'attention' : 'working'}
          actions={
            <>
              {!!refusal?.lost && !refusal.changes && (
                <Button danger onPress={() => accept({ loss: refusal.lost })}>
                  {refusal.reason === 'no_proof'
                    ? 'Sign without this proof'
                    : `Accept the loss of ${count(refusal.lost, 'transaction')}`}
                </Button>
              )}
              {refusal?.reason === 'copy' && (
                <Button danger onPress={() => accept({ replace_original: true })}>
                  Replace the original with this copy
                </Button>
              )}
              <Button onPress={() => void signNothingMore(n.name, memberId, approved.recovery.service_key)}>
                Sign nothing more
              </Button>
            </>
          }
        >
          <p>
            <b>
              <Name>{label}</Name> has approved this recovery.
            </b>{' '}
            Keep a page of this network open and your key unlocked: the rest happens by itself.
          </p>
          {failure instanceof Error && (
            <p className="comparison">The last step has failed, and is tried again. {plain(failure.message)}</p>
          )}
          {failure instanceof Unanswered && <NewDoubts network={n.name} verdict={failure.verdict} onAccept={accept} />}
          {refusal?.reason === 'banned' && <WayOut />}
          {refusal?.changes && (
            <Answer
              to={refusal}
              value={consentOf(approved).verdict === refusal.changes}
              onChange={yes =>
                yes && accept({ verdict: refusal.changes, loss: refusal.lost ?? consentOf(approved).loss })
              }
            />
          )}
        </Notice>
        <WaitsForKey held={key}>Your part of the recovery goes on only when you unlock it.</WaitsForKey>
      </Fragment>
    )
  })
}

// NewDoubts has only those that the member has not answered yet. A loss is named each time, with its number.
function NewDoubts({
  network,
  verdict,
  onAccept,
}: {
  network: string
  verdict: Withheld['verdict']
  onAccept: (more: Consent) => void
}) {
  const [consent, setConsent] = useState<Consent>({})
  if (verdict.refusal) return <Refusal finding={verdict.refusal} network={network} />
  return (
    <>
      <Doubts verdict={verdict} consent={consent} onChange={setConsent} />
      <div className="row">
        <Button danger disabled={!isAnswered(verdict, consent)} onPress={() => onAccept(consent)}>
          Send my share
        </Button>
      </div>
    </>
  )
}
