// Releases up to 0.3.0 stored keys without a lock. No page can read such a key, so locking it takes its file.
import { useState } from 'react'
import { Link } from 'wouter'
import type { Held } from '../crypto/keys'
import { useMembers } from '../network/members'
import { ImportKey } from '../signing/make_key'
import { Button, Dialog, Name, Notice, plain } from '../ui/ui'

export function LockOffers({ keys, network }: { keys: Held[]; network?: string }) {
  const [locking, setLocking] = useState<Held>()
  return (
    <>
      {keys
        .filter(key => !key.lock)
        .map(key => (
          <Notice
            key={key.memberId}
            tone="attention"
            actions={<Button onPress={() => setLocking(key)}>Lock this key</Button>}
          >
            The key of <Name>{key.label}</Name> has no lock. Whoever has this computer can sign with it.
          </Notice>
        ))}
      {locking && <LockOldKey held={locking} network={network} onClose={() => setLocking(undefined)} />}
    </>
  )
}

export function NetworkLockOffers({ network }: { network: string }) {
  const { held } = useMembers(network)
  return <LockOffers keys={held} network={network} />
}

export function LockOldKey({
  held,
  network = held.network,
  onClose,
}: {
  held: Held
  network?: string
  onClose: () => void
}) {
  return (
    <Dialog title={`Lock the key of ${plain(held.label)}`} open onClose={onClose}>
      <p className="prose">
        An earlier release stored this key in a form that can be neither encrypted nor saved. With its key file, this
        browser stores it again with a lock, and removes the copy without one.
      </p>
      <Notice
        tone={held.exported ? 'info' : 'attention'}
        actions={
          <Link className="button" href={network ? `/networks/${network}/members` : '/networks'} onClick={onClose}>
            Replace key
          </Link>
        }
      >
        {held.exported ? 'Have you lost the file?' : 'This browser knows of no file for this key.'} Members can replace
        the key with a new one, in one proposal. Until then, this one keeps working.
      </Notice>
      <ImportKey network={held.network} toLock={held} onDone={onClose} />
    </Dialog>
  )
}
