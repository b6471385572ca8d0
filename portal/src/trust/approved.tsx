// Carries out members' approvals of a recovery on every page of the network, and says so.
import { useQuery } from '@tanstack/react-query'
import { Fragment, useEffect } from 'react'
import * as db from '../crypto/db'
import { KeyLocked } from '../crypto/unlocked'
import { WaitsForKey } from '../lock/unlock'
import { useBrowserKeys } from '../network/members'
import type { PageProps } from '../network/page'
import { Button, Notice, plain } from '../ui/ui'
import { approvalsOf, carryOn, consentOf, setApproval, type Approvals } from './approval'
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
              {!!refusal?.lost && (
                <Button danger onPress={() => accept({ loss: refusal.lost })}>
                  {refusal.reason === 'no_proof' ? 'Sign without this proof' : 'Accept this loss'}
                </Button>
              )}
              {refusal?.reason === 'copy' && (
                <Button danger onPress={() => accept({ replace_original: true })}>
                  Replace the original with this copy
                </Button>
              )}
              <Button onPress={() => void setApproval(n.name, memberId)}>Sign nothing more</Button>
            </>
          }
        >
          <p>
            <b>{plain(label)} has approved this recovery.</b> Keep a page of this network open and your key unlocked:
            the rest happens by itself.
          </p>
          {failure instanceof Error && (
            <p className="comparison">The last step has failed, and is tried again. {plain(failure.message)}</p>
          )}
        </Notice>
        <WaitsForKey held={key}>Your part of the recovery goes on only when you unlock it.</WaitsForKey>
      </Fragment>
    )
  })
}
