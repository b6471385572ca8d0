// The keys that are unlocked. They are only in this tab's memory, and cannot be exported from there.
import { equal, type Bytes } from './bytes'
import type { Held, PrivateKeys } from './keys'
import { parsePEMCertificate } from './x509'

export const UNLOCKED_MINUTES = 15
const UNLOCKED_FOR = UNLOCKED_MINUTES * 60_000

export class KeyLocked extends Error {
  constructor(readonly key: Held) {
    super(`The key of ${key.label} is locked. Unlock it, and try again.`)
  }
}

// Prompt is a request for the dialog that unlocks a key.
export interface Prompt {
  key: Held
  close: () => void
}

interface Entry {
  keys: PrivateKeys
  since: number
  sinceMonotonic: number
}

const unlocked = new Map<string, Entry>() // by member ID
const listeners = new Set<() => void>()
let prompt: Prompt | undefined
let watch: ReturnType<typeof setInterval> | undefined

const changed = (): void => listeners.forEach(l => l())

export function onLockChange(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

// Two clocks count: the monotonic one can stop while a laptop sleeps, and a thief can set the other one back.
const hasExpired = (e: Entry): boolean =>
  Math.abs(Date.now() - e.since) >= UNLOCKED_FOR || performance.now() - e.sinceMonotonic >= UNLOCKED_FOR

function dropExpired(): void {
  for (const [id, entry] of unlocked) {
    if (!hasExpired(entry)) continue
    unlocked.delete(id)
    changed()
  }
  if (!unlocked.size) clearInterval(watch)
}

interface NewLock {
  memberId: string
  spki: Bytes
}

// These keys have got their lock since the page was loaded. It may still have their records from before, which
// would sign without a passphrase for as long as the tab is open.
const newLocks: NewLock[] = []

const spkiOf = (key: Held): Bytes => parsePEMCertificate(key.certificate).spki
const newLockOf = (key: Held): NewLock | undefined => key.signer && newLocks.find(l => equal(l.spki, spkiOf(key)))

// lockIdOf returns the ID of the member whose lock protects a key.
export const lockIdOf = (key: Held): string => key.keyOf ?? newLockOf(key)?.memberId ?? key.memberId

function find(key: Held): PrivateKeys | undefined {
  if (key.signer && !newLockOf(key)) return { signer: key.signer, decrypter: key.decrypter } // it has no lock
  const entry = unlocked.get(lockIdOf(key))
  return entry && !hasExpired(entry) ? entry.keys : undefined
}

export const isLocked = (key: Held): boolean => !find(key)

// privateKeys is the one way to sign or decrypt with a key. It throws KeyLocked and never asks, so work in the
// background opens no dialog. Do not keep the result. Use does not prolong the time.
export function privateKeys(key: Held): PrivateKeys {
  const keys = find(key)
  if (!keys) throw new KeyLocked(key)
  return keys
}

export function keepUnlocked(memberId: string, keys: PrivateKeys): void {
  unlocked.set(memberId, { keys, since: Date.now(), sinceMonotonic: performance.now() })
  clearInterval(watch)
  watch = setInterval(dropExpired, 1000)
  changed()
}

// unlockedUntil returns when the last key locks, or 0 if all are locked.
export const unlockedUntil = (): number => Math.max(0, ...[...unlocked.values()].map(e => e.since + UNLOCKED_FOR))

// askToUnlock opens a dialog if the key is locked, and throws if the member leaves it. Call it only after a click.
export async function askToUnlock(key: Held): Promise<void> {
  if (!isLocked(key)) return
  prompt?.close()
  await new Promise<void>(closed => {
    const close = () => {
      if (prompt?.close === close) prompt = undefined
      changed()
      closed()
    }
    prompt = { key, close }
    changed()
  })
  if (isLocked(key)) throw new KeyLocked(key)
}

export const openPrompt = (): Prompt | undefined => prompt

function lockThisTab(): void {
  unlocked.clear()
  changed()
}

let otherTabs: BroadcastChannel | undefined

// lockNow locks all keys in all tabs.
export function lockNow(): void {
  lockThisTab()
  otherTabs?.postMessage('lock')
}

function noteLock(lock: NewLock): void {
  newLocks.push(lock)
  changed()
}

// announceLock tells all tabs that a key which had no lock now has one.
export function announceLock(key: Held): void {
  const lock = { memberId: key.memberId, spki: spkiOf(key) }
  noteLock(lock)
  otherTabs?.postMessage(lock)
}

// watchTabs is called once, when the page starts.
export function watchTabs(): void {
  otherTabs = new BroadcastChannel('lock')
  otherTabs.onmessage = ({ data }: MessageEvent<'lock' | NewLock>) => (data === 'lock' ? lockThisTab() : noteLock(data))
  addEventListener('pagehide', lockThisTab) // else the Back button could bring the page back with its memory
}
