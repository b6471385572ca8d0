// The work that every page of a network does in the background, and its notices.
import { useQuery } from '@tanstack/react-query'
import { useSyncExternalStore } from 'react'
import { Link, useLocation } from 'wouter'
import { KeyLocked, onLockChange, unlockedUntil } from '../crypto/unlocked'
import { NetworkLockOffers } from '../lock/offer'
import { WaitsForKey } from '../lock/unlock'
import type { PageProps } from '../network/page'
import { useBrowserKeys } from '../network/members'
import { outage, ready } from '../network/state'
import { Button, Notice } from '../ui/ui'
import { Approved } from './approved'
import { Differs, confirm, endConfirmation } from './charter'
import { Refusal } from './comparison'
import { CHECK_EVERY, refresh } from './file'
import { noteLastState } from './known'
import { WhyNotFollowed } from './parts'
import { signAllowed } from './sign'

const SOON = 3000 // milliseconds

const serves = ({ n, trust }: PageProps) => trust.state === 'pinned' && ready(n) > 0 && !outage(n)

// useFileState keeps the trust file up to date. The file itself is in the pin.
export function useFileState(p: PageProps) {
  const { n, trust } = p
  return useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'trust file', trust.pin?.key, !n.refused?.govern],
    enabled: serves(p),
    meta: { aside: true },
    refetchInterval: ({ state: { data } }) => (data && (!data.open || data.unsigned) ? SOON : CHECK_EVERY),
    queryFn: () => refresh(n.name, !n.refused?.govern),
  })
}

// useOnceOpen runs a member's task that needs a tunnel, and again until it succeeds.
function useOnceOpen(p: PageProps, name: string, task: (network: string, service: string) => Promise<void>) {
  const { n, trust } = p
  const state = useFileState(p)
  return useQuery({
    queryKey: ['network', n.name.toLowerCase(), name, trust.pin?.key],
    enabled: serves(p) && !n.refused?.govern && (state.data?.open ?? state.isError),
    meta: { aside: true },
    retry: (tries, e) => tries < 2 && !(e instanceof Differs || e instanceof KeyLocked),
    refetchInterval: q => !!q.state.error && !(q.state.error instanceof Differs) && 5 * SOON,
    queryFn: () => task(n.name, trust.pin!.key).then(() => true),
  })
}

// useConfirmation has a node confirm what the managed service relayed when the member was activated.
export const useConfirmation = (p: PageProps) => useOnceOpen(p, 'confirm activation', confirm)

export function Upkeep(p: PageProps) {
  const [path] = useLocation()
  const { data } = useFileState(p)
  const state = p.trust.state === 'pinned' ? data : undefined
  const { error: unconfirmed, refetch } = useConfirmation(p)
  const until = useSyncExternalStore(onLockChange, unlockedUntil) // so that an unlocked key signs at once
  const unsigned = useOnceOpen(p, `sign succession ${until}`, signAllowed).error
  const keys = useBrowserKeys()
  // A failure needs no notice: at worst, the member has to type a fingerprint after a recovery.
  useOnceOpen(p, `last state ${p.trust.pin?.trustFile?.checked?.at} ${keys.length}`, noteLastState)
  const recovery = `/networks/${p.n.name}/recovery`
  const differs = unconfirmed instanceof Differs ? unconfirmed.comparison : undefined
  const acceptChanges = () => endConfirmation(p.n.name).then(() => refetch())
  return (
    <>
      <Approved {...p} />
      {unconfirmed && (
        <Notice tone={differs && !differs.changes ? 'failed' : 'attention'}>
          <p>
            <b>No node confirms that the service is as you have founded or joined it.</b> Until that is settled, send it
            no private data.
          </p>
          <Refusal error={unconfirmed} />
          {differs?.changes && (
            <div className="row">
              <Button onPress={() => void acceptChanges()}>The other founders confirm these changes</Button>
            </div>
          )}
        </Notice>
      )}
      {path === `/networks/${p.n.name}` && keys.some(k => !k.lock) && <NetworkLockOffers network={p.n.name} />}
      {unsigned instanceof KeyLocked && (
        <WaitsForKey held={unsigned.key}>
          Unlock it to complete your approval, so that clients follow the recovery.
        </WaitsForKey>
      )}
      {unsigned && !(unsigned instanceof KeyLocked) && (
        <Notice tone="attention">
          <p>This browser has not completed your approval of the recovery, and tries again.</p>
          <Refusal error={unsigned} />
        </Notice>
      )}
      {state?.unsigned && path !== recovery && (
        <Notice
          tone="info"
          actions={
            <Link className="button" href={recovery}>
              Go to the recovery
            </Link>
          }
        >
          <WhyNotFollowed result={state} />
        </Notice>
      )}
    </>
  )
}
