import { useMutation } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { useLocation } from 'wouter'
import { queries } from '../api/live'
import type { Held } from '../crypto/keys'
import { WaitsForKey, useLocked } from '../lock/unlock'
import { useMembers } from '../network/members'
import type { PageProps } from '../network/page'
import { RaiseOffer } from '../propose/raise'
import { ComparisonView, Refusal } from '../trust/comparison'
import { useDerived } from '../ui/derived'
import { Button, Name, Notice, plain } from '../ui/ui'
import { activateKey, consentFor, endConsent } from './activate'
import { useAwaitsKeeper } from './keeper_first'
import { keepAnchor } from './message'

// Activation activates the keys that were created here for this network, as soon as they are members.
export function Activation({ n, trust }: PageProps) {
  const ids = useDerived(() => consentFor(n.name), [n.name, trust.pin?.key]).value?.memberIds
  if (!ids?.length || trust.state !== 'pinned' || n.refused?.govern) return null
  return ids.map(id => <OfMember key={id} n={n} id={id} last={id === ids.at(-1)} />)
}

// Keys that were created together have the same comparison, so only the last one shows it.
function OfMember({ n, id, last }: { n: PageProps['n']; id: string; last: boolean }) {
  const network = n.name
  const { held, members } = useMembers(network)
  const key = held.find(k => k.memberId === id)
  const member = members.find(m => m.memberId === id)
  const status = member?.status
  const awaitsKeeper = useAwaitsKeeper(n, member)
  const locked = useLocked(key)
  const [path] = useLocation()
  const [doneAt, setDoneAt] = useState('') // the page that shows the success
  const { mutate, isIdle, isPending, error, data } = useMutation({
    // The lock is for other tabs: a second request would replace the digest that the first one signs.
    mutationFn: (k: Held) => navigator.locks.request('activation', () => activateKey(network, k)),
    onSuccess: () => {
      setDoneAt(path)
      void keepAnchor(network).catch(() => undefined) // the member is active all the same
      void queries.invalidateQueries({ queryKey: ['network', network.toLowerCase()] })
    },
  })
  useEffect(() => {
    if (key && !locked && isIdle && status === 'Accepted' && !awaitsKeeper) mutate(key)
    if (status === 'Active') void navigator.locks.request('activation', () => endConsent(network, id))
  }, [key, locked, isIdle, status, awaitsKeeper, mutate, network, id])
  if (doneAt && doneAt !== path) setDoneAt('')
  if (!key || awaitsKeeper) return null // KeeperStep says what is missing
  const name = plain(key.label)
  if (locked && status === 'Accepted') return <WaitsForKey held={key}>Unlock it to join.</WaitsForKey>
  if (error && status !== 'Active')
    return (
      <Notice tone="failed" actions={<Button onPress={() => mutate(key)}>Try again</Button>}>
        <p>
          <Name>{name}</Name> cannot join.
        </p>
        <Refusal error={error} />
      </Notice>
    )
  if (isPending)
    return (
      <Notice tone="info">
        <p>
          <Name>{name}</Name> is joining with the key in this browser…
        </p>
      </Notice>
    )
  return doneAt ? (
    <>
      <Notice tone="healthy">
        <p>
          <Name>{name}</Name> is active.
        </p>
      </Notice>
      {last && data && (
        <Notice tone={data.warnings.length ? 'attention' : 'info'}>
          <ComparisonView c={data} joined />
        </Notice>
      )}
      {last && !path.endsWith('/members') && <RaiseOffer n={n} />}
    </>
  ) : null
}
