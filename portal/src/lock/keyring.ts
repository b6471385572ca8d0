// What members do with their keys in this browser: store them locked, unlock them, and change their locks.
import { equal, type Bytes } from '../crypto/bytes'
import * as db from '../crypto/db'
import type { KeeperFile } from '../crypto/keeper_file'
import {
  importKeys,
  keyFile,
  makeMember,
  openKeyFile,
  publicPart,
  refuseLossOfKey,
  type Fresh,
  type Held,
} from '../crypto/keys'
import { lockWithPassphrase, openWithPassphrase, wipe, type Lock, type PasskeyCopy } from '../crypto/lock'
import { lockWithPasskey, openWithPasskey } from '../crypto/passkey'
import { announceLock, keepUnlocked, lockIdOf } from '../crypto/unlocked'
import { download } from '../ui/ui'

// Proof opens a lock.
export type Proof = { passphrase: string } | 'passkey'

const stored = async (memberId: string): Promise<Held | undefined> =>
  (await db.keys()).find(k => k.memberId === memberId)

// keepLocked stores keys, in the place of those that the member has here, and leaves them unlocked for the usual time.
// All that can fail comes before the one write, so a failure leaves the earlier keys as they were.
export async function keepLocked(
  fresh: Fresh,
  passphrase: string,
  about: Pick<Held, 'network' | 'label' | 'exported'>,
): Promise<Held> {
  try {
    const { memberId, certificate } = fresh
    const present = await stored(memberId)
    const encryptionKey = (await publicPart(fresh)) ?? present?.encryptionKey
    if (present) await refuseLossOfKey(present, fresh)
    const keys = await importKeys(fresh)
    const held: Held = {
      ...about,
      network: about.network || (present?.network ?? ''),
      memberId,
      certificate,
      encryptionKey,
      madeAt: present?.madeAt ?? Date.now(),
      usedAt: present?.usedAt,
      lock: { version: 1, passphrase: await lockWithPassphrase(fresh, passphrase), passkeys: [] },
    }
    await db.putLockedKey(held)
    keepUnlocked(memberId, keys)
    if (present?.signer) announceLock(held)
    return held
  } finally {
    wipe(fresh)
  }
}

// downloadKeyFile hands out only a file that it has opened.
async function downloadKeyFile(fresh: Fresh, label: string, passphrase: string): Promise<void> {
  const file = await keyFile(fresh, passphrase)
  wipe(await openKeyFile(file, passphrase))
  download(`${label}-key.pem`, file, 'application/x-pem-file')
}

// createKey makes a member's keys. One passphrase locks them here, and encrypts their file.
export async function createKey(
  network: string,
  label: string,
  recovery: boolean,
  { passphrase, noCopy }: { passphrase: string; noCopy: boolean },
): Promise<Held> {
  const fresh = await makeMember(label, recovery, new Date())
  if (!noCopy) await downloadKeyFile(fresh, label, passphrase)
  return keepLocked(fresh, passphrase, { network, label, exported: !noCopy })
}

// withSecrets needs a proof even for an unlocked key: who finds an open page must not be able to take the key along.
// It reads the lock again, because another tab may have changed it.
async function withSecrets<T>(key: Held, proof: Proof, use: (fresh: Fresh, lock: Lock) => Promise<T>): Promise<T> {
  const held = await stored(lockIdOf(key))
  if (!held?.lock) throw new Error(`This browser no longer has the key of ${key.label}. Import its file under Keys.`)
  const { memberId, certificate, encryptionKey, lock } = held
  if (lock.version !== 1) throw new Error('A newer release has locked this key. Import its file under Keys.')
  const secrets =
    proof === 'passkey'
      ? await openWithPasskey(memberId, lock.passkeys)
      : await openWithPassphrase(memberId, lock.passphrase, proof.passphrase)
  try {
    return await use({ ...secrets, certificate, encryptionKey }, lock)
  } finally {
    wipe(secrets)
  }
}

const changeLock = (key: Held, change: (now: Lock) => Partial<Lock>): Promise<unknown> =>
  db.changeKey(key.memberId, ({ lock }) => ({ lock: lock && { ...lock, ...change(lock) } }))

export const unlock = (key: Held, proof: Proof): Promise<void> =>
  withSecrets(key, proof, async fresh => keepUnlocked(fresh.memberId, await importKeys(fresh)))

export const changePassphrase = (key: Held, proof: Proof, next: string): Promise<void> =>
  withSecrets(key, proof, async fresh => {
    const passphrase = await lockWithPassphrase(fresh, next)
    await changeLock(key, () => ({ passphrase }))
  })

export const addPasskey = (key: Held, proof: Proof, name: string): Promise<void> =>
  withSecrets(key, proof, async (fresh, lock) => {
    const added = await lockWithPasskey(fresh, key.label, name, lock.passkeys)
    await changeLock(key, now => ({ passkeys: [...now.passkeys, added] }))
  })

// removePasskey takes only the passphrase, so that a member who has forgotten it does not remove the last way in.
export const removePasskey = (key: Held, passphrase: string, { id }: PasskeyCopy): Promise<unknown> =>
  withSecrets(key, { passphrase }, () =>
    changeLock(key, now => ({ passkeys: now.passkeys.filter(p => !equal(p.id, id)) })),
  )

export const saveKeyFile = (key: Held, passphrase: string): Promise<void> =>
  withSecrets(key, { passphrase }, async fresh => {
    await downloadKeyFile(fresh, key.label, passphrase)
    await db.changeKey(key.memberId, () => ({ exported: true }))
  })

// keeperFileOf also unlocks the key, which signs the delegation next.
export const keeperFileOf = (key: Held, proof: Proof, trustFile: Bytes): Promise<KeeperFile> =>
  withSecrets(key, proof, async fresh => {
    keepUnlocked(fresh.memberId, await importKeys(fresh))
    const { makeKeeperFile } = await import('../crypto/keeper_file') // not with the first page
    return makeKeeperFile({ certificate: fresh.certificate, encPkcs8: fresh.encPkcs8, trustFile })
  })
