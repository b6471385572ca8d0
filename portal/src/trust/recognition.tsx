// A deleted network that comes back under another name. Pins are kept by name, so it would be trusted at first contact.
import { useMutation, useQuery } from '@tanstack/react-query'
import * as api from '../api/portal'
import * as db from '../crypto/db'
import type { Held } from '../crypto/keys'
import { firstCertificate } from '../crypto/pem'
import { fingerprintOf } from '../crypto/x509'
import type { PageProps } from '../network/page'
import { Button, Name, Notice, ProblemView } from '../ui/ui'
import { FIRST_CONTACT } from './file'

// At first contact, the managed service chooses the key anyway. Later, an offer would let it replace a pin.
const isFirstContact = (pin?: db.Pin) => pin?.how === 'first seen' && !pin.before && Date.now() - pin.at < FIRST_CONTACT

// knownBefore returns the pin of a deleted network that n claims to continue. All of that is the word of the managed
// service, so it only leads to an offer.
export async function knownBefore(n: api.Network, exists: () => Promise<string[]>): Promise<db.Pin | null> {
  const newestFirst = (n.status.previousIdentities ?? []).map(i => i.certificate).toReversed()
  const keys = await Promise.all(newestFirst.map(c => fingerprintOf(firstCertificate(c))))
  const pins = await db.pins()
  const known = keys.flatMap(key => pins.filter(p => p.key === key && p.network !== n.name.toLowerCase()))
  if (!known.length) return null
  const present = (await exists()).map(name => name.toLowerCase())
  return known.find(p => !present.includes(p.network)) ?? null
}

// continueAs gives a network what this browser knew under another name. The new key then needs the same proof as after
// any recovery. The old pin stays: without it, the managed service could show any key under the old name.
export async function continueAs(network: string, old: db.Pin) {
  if (!isFirstContact(await db.pin(network)))
    throw new Error(
      `This browser has known ${network} for a while, so it keeps that key. To start again, forget the network under Keys.`,
    )
  const own = (await db.draft<Held[]>(db.usersAt(network))) ?? []
  const earlier = (await db.draft<Held[]>(db.usersAt(old.network))) ?? []
  await db.putDraft(db.usersAt(network), [...own, ...earlier.filter(k => !own.some(o => o.memberId === k.memberId))])
  await db.putPin({ ...old, network })
}

const networks = async () => (await api.summary()).networks.map(n => n.name)

export function Recognition({ n, trust: { pin } }: PageProps) {
  const isUnproven = isFirstContact(pin)
  const { data: old } = useQuery({
    queryKey: ['pin', n.name.toLowerCase(), 'known before', n.status.previousIdentities?.length],
    queryFn: () => knownBefore(n, networks),
    enabled: isUnproven && !!n.status.previousIdentities?.length,
    meta: { aside: true },
  })
  const taken = useMutation({ mutationFn: () => continueAs(n.name, old!) })
  if (!isUnproven || !old || old.at === pin?.at) return null
  const check = (
    <Button kind="primary" disabled={taken.isPending} onPress={() => taken.mutate()}>
      Check it as <Name>{old.network}</Name>
    </Button>
  )
  return (
    <Notice tone="info" actions={check}>
      <p>
        The managed service says that this is the deleted network{' '}
        <b>
          <Name>{old.network}</Name>
        </b>
        , restored. This browser knew that network, and can check it. Until then, it takes the service’s word.
      </p>
      {taken.error && <ProblemView error={taken.error} />}
    </Notice>
  )
}
