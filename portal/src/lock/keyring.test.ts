import { createDecipheriv, createHmac, pbkdf2Sync } from 'node:crypto'
import { afterEach, expect, test, vi } from 'vitest'
import { utf8 } from '../crypto/bytes'
import { behindLock } from '../crypto/db'
import { canDecrypt, decrypts, hold, makeMember, type Held } from '../crypto/keys'
import { openWithPassphrase } from '../crypto/lock'
import { decryptKey } from '../crypto/pbes2'
import { decodePEM } from '../crypto/pem'
import { KeyLocked, askToUnlock, isLocked, lockNow, openPrompt, privateKeys, watchTabs } from '../crypto/unlocked'
import { changePassphrase, keeperFileOf, keepLocked, unlock } from './keyring'

const stored = vi.hoisted(() => new Map<string, Held>())
vi.mock('../crypto/db', async real => ({
  ...(await real()),
  keys: async () => [...stored.values()],
  putLockedKey: async (key: Held) => stored.set(key.memberId, key),
  changeKey: async (id: string, change: (now: Held) => Partial<Held>) =>
    stored.set(id, { ...stored.get(id)!, ...change(stored.get(id)!) }),
}))
vi.mock('../crypto/pbes2', async real => ({ ...(await real()), ROUNDS: 10 })) // e2e/portal/lock.mjs checks the real number

const passphrase = 'correct horse'
const about = { network: 'bank', label: 'alice', exported: true }
const member = await makeMember('alice', true, new Date())
const store = (secret = passphrase) => keepLocked(structuredClone(member), secret, about)

afterEach(() => {
  lockNow()
  stored.clear()
  vi.restoreAllMocks()
})

test('an unlocked key cannot be exported, and a locked one is refused without a dialog', async () => {
  const key = await store()
  expect(Object.values(privateKeys(key)).map(k => k.extractable)).toEqual([false, false])
  lockNow()
  expect(() => privateKeys(key)).toThrow(KeyLocked)
  expect([canDecrypt(key), openPrompt()]).toEqual([true, undefined])
  const asked = askToUnlock(key)
  openPrompt()!.close()
  await expect(asked).rejects.toThrow(KeyLocked)
})

test.each<[string, { now: () => number }]>([
  ['wall', Date],
  ['monotonic', performance],
])('the %s clock alone locks a key, before any timer runs', async (_, clock) => {
  const now = vi.spyOn(clock, 'now').mockReturnValue(0)
  const key = await store()
  now.mockReturnValue(14 * 60_000)
  expect(privateKeys(key).signer).toBeDefined()
  now.mockReturnValue(15 * 60_000)
  expect(isLocked(key)).toBe(true)
})

test('a tab with an old record cannot unlock with the old passphrase', async () => {
  const key = await store()
  await expect(changePassphrase(key, { passphrase }, 'short')).rejects.toThrow('too short')
  await changePassphrase(key, { passphrase }, 'battery staple')
  lockNow()
  await expect(unlock(key, { passphrase })).rejects.toThrow('Wrong passphrase')
  await unlock(key, { passphrase: 'battery staple' })
  expect(await decrypts(privateKeys(key).decrypter!, member.encryptionKey!)).toBe(true)
})

test('an import replaces a forgotten passphrase, but never loses the encryption key', async () => {
  const key = await store('forgotten soon')
  const half = { ...structuredClone(member), encPkcs8: undefined }
  await expect(keepLocked(half, passphrase, about)).rejects.toThrow('forget that key first')
  expect(stored.get(key.memberId)).toBe(key)
  const again = await keepLocked({ ...structuredClone(member), encryptionKey: undefined }, passphrase, about)
  expect(again.encryptionKey).toBe(member.encryptionKey)
  await unlock(key, { passphrase })
})

test('a ciphertext opens only for its own member and purpose', async () => {
  const copy = (await store()).lock!.passphrase
  await expect(openWithPassphrase('another', copy, passphrase)).rejects.toThrow()
  await expect(
    openWithPassphrase(member.memberId, { ...copy, signing: copy.decryption! }, passphrase),
  ).rejects.toThrow()
})

test('a user with a member’s key shares its lock, and other users have none', async () => {
  const key = await store()
  const user = behindLock({ ...(await hold(structuredClone(member), 'bank', 'u', true)), memberId: 'renewed' }, [key])
  const other = behindLock(await hold(await makeMember('bob', false, new Date()), 'bank', 'bob', true), [key])
  lockNow()
  expect([isLocked(user), user.decrypter, isLocked(other)]).toEqual([true, undefined, false])
  await unlock(user, { passphrase })
  expect(privateKeys(user)).toBe(privateKeys(key))
})

// Any change here would lock members out of the keys that they have stored.
test('version 1 of the lock keeps its format', async () => {
  const { salt, rounds, signing } = (await store()).lock!.passphrase
  const cipher = createDecipheriv('aes-256-gcm', pbkdf2Sync(passphrase, salt, rounds, 32, 'sha256'), signing.iv)
  cipher.setAAD(Buffer.from(`synod:key-lock:1 ${member.memberId} signing`))
  cipher.setAuthTag(signing.data.slice(-16))
  expect(Buffer.concat([cipher.update(signing.data.slice(0, -16)), cipher.final()])).toEqual(Buffer.from(member.pkcs8))
})

test('a tab that has read a key before it got its lock can no longer sign with it', async () => {
  vi.stubGlobal('addEventListener', () => undefined)
  vi.resetModules()
  const otherTab = await import('../crypto/unlocked')
  otherTab.watchTabs()
  watchTabs()
  const carol = await makeMember('carol', false, new Date())
  const old = await hold(structuredClone(carol), 'bank', 'carol', true)
  const renewed = { ...old, memberId: 'renewed' }
  stored.set(old.memberId, old)
  await keepLocked(carol, passphrase, about)
  lockNow()
  await new Promise<void>(told => otherTab.onLockChange(told))
  expect([otherTab.isLocked(old), otherTab.isLocked(renewed), isLocked(renewed)]).toEqual([true, true, true])
  await unlock(renewed, { passphrase })
  expect(isLocked(old)).toBe(false)
})

test('a keeper’s file needs the passphrase, and has the encryption key but not the signing key', async () => {
  const held = await store()
  const make = (secret: string) => keeperFileOf(held, { passphrase: secret }, utf8('{}'))
  await expect(make('a wrong one')).rejects.toThrow(/passphrase/i)
  const file = await make(passphrase)
  const blocks = decodePEM(file.text)
  const sealed = 'ENCRYPTED PRIVATE KEY'
  expect(blocks.map(b => b.type)).toEqual(['CERTIFICATE', 'SYNOD TRUST FILE', sealed, sealed, 'SYNOD MAC'])
  const content = file.text.slice(file.text.indexOf('-----BEGIN'), file.text.indexOf('-----BEGIN SYNOD MAC'))
  expect(Buffer.from(blocks[4]!.bytes)).toEqual(createHmac('sha256', file.passphrase).update(content).digest())
  const [keeper, encryption] = await Promise.all(blocks.slice(2, 4).map(b => decryptKey(b.bytes, file.passphrase)))
  expect(encryption).toEqual(member.encPkcs8)
  expect(keeper).not.toEqual(member.pkcs8)
  expect(keeper!.slice(-97)).toEqual(file.spki.slice(-97)) // the public point
  expect(file.text).not.toContain(file.passphrase)
})
