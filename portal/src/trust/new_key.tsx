// A key that replaces another is active at once. So it makes the checks of an activation afterwards.
import { useState } from 'react'
import { Link } from 'wouter'
import { acceptedAt, type Accepted } from '../api/people'
import * as db from '../crypto/db'
import type { Held } from '../crypto/keys'
import { useMembers } from '../network/members'
import type { PageProps } from '../network/page'
import { keepAnchor } from '../signing/message'
import { useDerived } from '../ui/derived'
import { Button, Name, Notice } from '../ui/ui'
import { Differs, compare, noteComparison, ownKeys } from './charter'
import { ComparisonView, Refusal } from './comparison'

export function NewKey({ n, trust }: PageProps) {
  const accepted = useDerived(() => db.draft<Accepted>(acceptedAt(n.name)), [n.name]).value
  return accepted?.replaces && trust.state === 'pinned' ? <Checked network={n.name} accepted={accepted} /> : null
}

async function check(network: string, key: Held) {
  const own = await ownKeys(network, key, false)
  // Without the charter of a founder's browser: it names the old key.
  const comparison = await compare(network, [own], { withoutCharter: true })
  if (!comparison.accepted) throw new Differs(comparison)
  await noteComparison(network, own, comparison)
  await keepAnchor(network)
  await db.dropDraft(acceptedAt(network))
  return comparison
}

function Checked({ network, accepted }: { network: string; accepted: Accepted }) {
  const { held, members } = useMembers(network)
  const isActive = members.some(m => m.memberId === accepted.memberId && m.status === 'Active')
  const key = isActive ? held.find(k => k.memberId === accepted.memberId) : undefined
  const [tries, setTries] = useState(0)
  const [dismissed, setDismissed] = useState(false)
  const { value, error } = useDerived(async () => key && check(network, key), [network, key?.memberId, tries])
  if (error)
    return (
      <Notice tone="failed" actions={<Button onPress={() => setTries(tries + 1)}>Try again</Button>}>
        <p>Cannot confirm that the service has your new keys.</p>
        <Refusal error={error as Error} />
      </Notice>
    )
  if (!value || dismissed) return null
  return (
    <Notice tone="info" actions={<Button onPress={() => setDismissed(true)}>Dismiss</Button>}>
      <p>
        <b>
          The new key of <Name>{accepted.name}</Name> is in force.
        </b>{' '}
        A keeper of the old key has ended: if you had one,{' '}
        <Link href={`/networks/${network}/recovery`}>set up a new one</Link>. Read{' '}
        <Link href="/docs/govern/keys#what-the-old-key-can-still-open">what the old key can still open</Link>.
      </p>
      <ComparisonView c={value} joined />
    </Notice>
  )
}
