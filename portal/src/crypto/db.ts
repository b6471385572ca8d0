// What this browser keeps: members' keys, pins of services, what was signed,
// and drafts. All in IndexedDB, which belongs to this origin alone.
import type { Anchor, Anchors } from './anchor'
import { equal } from './bytes'
import type { Held } from './keys'
import { firstCertificate } from './pem'
import { parsePEMCertificate } from './x509'

export interface Pin extends Anchors {
  network: string
  key: string // SHA-256 over the service key
  certificate: string
  how: 'first seen' | 'by you' | 'made here' | 'check code'
  at: number
  tip?: string // the newest transaction that this browser has seen
  before?: { key: string; certificate?: string; certificateDigest?: string; until: number }[]
  code?: { measurement: string; hostData: string } // up to 0.4.0, a member has said that this code is the service's
  succeeded?: boolean // members have signed this key. how is then that of the pin at which their signatures begin
  approved?: boolean // a member has approved its recovery here. how is then that of the pin before
  trustFile?: TrustFile
  // What a node itself has said last. members is as in TrustFile.checked.
  // hosts are the fingerprints of the operator members' keys.
  lastState?: { at: number; members?: string; anchor: Anchor; hosts: string[] }
}

// Root, Signatory and Consortium are parts of a trust file, as far as pages show them.
export interface Root {
  transaction_id: string
}

export interface Signatory {
  key: string
  comment?: string
}

export interface Consortium {
  service_certificate: string
  members: Signatory[]
  threshold: number
  floor: Root
  open_proposals?: string[]
  shareholders?: string // a digest
}

export interface TrustFile {
  file: string // in base64
  consortium: Consortium
  at: number
  renewed?: boolean
  relayed?: boolean // the members are the word of the managed service at first contact
  key: string // the newest that follows from the file
  successions?: string // the list that proves this key, in base64
  earlier?: { trustFile: string; successions?: string }[] // renewed files, which prove the keys before this file's
  seen: Root // the newest that this browser has verified
  warnings?: string[] // why the file is outdated
  checked?: { at: number; members: string } // the last comparison, and a digest of the members reported then
}

// origins describes how a pin was made.
export const origins: Record<Pin['how'], string> = {
  'first seen': 'at first contact, not compared',
  'by you': 'compared by you',
  'made here': 'created in this browser',
  'check code': 'part of your check code',
}

export interface Signature {
  id?: number
  at: number
  network: string
  memberId: string
  kind: string
  digest: string // of what was signed
  proposalId?: string
}

let opened: Promise<IDBDatabase> | undefined

function open(): Promise<IDBDatabase> {
  opened ??= new Promise((ok, no) => {
    const r = indexedDB.open('synod', 1)
    r.onupgradeneeded = () => {
      r.result.createObjectStore('keys', { keyPath: 'memberId' })
      r.result.createObjectStore('pins', { keyPath: 'network' })
      r.result.createObjectStore('signatures', { keyPath: 'id', autoIncrement: true })
      r.result.createObjectStore('drafts')
    }
    r.onsuccess = () => ok(r.result)
    r.onerror = () =>
      no(
        new Error(
          'This browser does not allow this page to store data, so it cannot keep keys. Use a window that is not private.',
        ),
      )
  })
  return opened
}

type Store = 'keys' | 'pins' | 'signatures' | 'drafts'

async function run<T>(
  store: Store | [Store, Store], // use gets the first one
  mode: IDBTransactionMode,
  use: (s: IDBObjectStore) => IDBRequest,
  options?: IDBTransactionOptions,
): Promise<T> {
  const db = await open()
  return new Promise((ok, no) => {
    const t = db.transaction(store, mode, options)
    const r = use(t.objectStore(typeof store === 'string' ? store : store[0]))
    t.oncomplete = () => {
      if (mode === 'readwrite') listeners.forEach(l => l())
      ok(r.result as T)
    }
    const failed = () => no(new Error(`Cannot store data in this browser: ${t.error?.message ?? 'unknown cause'}`))
    t.onerror = failed
    t.onabort = failed // a full disk causes only this event
  })
}

const listeners = new Set<() => void>()

// onChange calls back after each write of this page's.
export function onChange(l: () => void): () => void {
  listeners.add(l)
  return () => listeners.delete(l)
}

export const keys = () => run<Held[]>('keys', 'readonly', s => s.getAll())

const USERS = 'users of '

// usersAt names the draft with the keys of a network's users.
export const usersAt = (network: string): string => USERS + network.toLowerCase()

// behindLock returns a user's key as it may be stored. If it is a locked member's key too, as after the renewal of a
// certificate, a usable copy would defeat the lock. So it only refers to that member.
export function behindLock(user: Held, members: Held[]): Held {
  const spkiOf = (key: Held) => parsePEMCertificate(key.certificate).spki
  const member = members.find(m => m.lock && equal(spkiOf(m), spkiOf(user)))
  return member ? { ...user, keyOf: member.memberId, lock: undefined, signer: undefined, decrypter: undefined } : user
}

// putLockedKey stores a member's key, and removes its usable copies in the same transaction.
export async function putLockedKey(key: Held): Promise<void> {
  const write = (s: IDBObjectStore) => {
    const lists = s.transaction.objectStore('drafts').openCursor(IDBKeyRange.bound(USERS, `${USERS}\uffff`))
    lists.onsuccess = () => {
      const list = lists.result
      if (!list) return
      list.update((list.value as Held[]).map(user => behindLock(user, [key])))
      list.continue()
    }
    return s.put(key)
  }
  await run(['keys', 'drafts'], 'readwrite', write, { durability: 'strict' })
  void navigator.storage?.persist?.()
}

// changeKey changes the key as it is stored now. Writing back a page's own copy could undo what another tab has done
// meanwhile: it would bring back a forgotten key, an old passphrase, or a key without its lock.
export function changeKey(id: string, change: (now: Held) => Partial<Held>): Promise<unknown> {
  const write = (s: IDBObjectStore) => {
    const read = s.get(id)
    read.onsuccess = () => {
      if (read.result) s.put({ ...read.result, ...change(read.result) })
    }
    return read
  }
  return run('keys', 'readwrite', write, { durability: 'strict' })
}

export const forgetKey = (id: string) => run('keys', 'readwrite', s => s.delete(id))

// A pin is one key. Earlier releases could store the server's whole text, so pins are cut when they are read, too.
function withOneKey(stored: Pin): Pin {
  const p = structuredClone(stored)
  for (const identity of [p, ...(p.before ?? [])]) {
    if (identity.certificate) identity.certificate = firstCertificate(identity.certificate)
  }
  // Once the user has compared the key, members that the server has named must not be able to replace it.
  if (p.trustFile?.relayed && p.how !== 'first seen') p.trustFile = undefined
  return p
}

export const pins = async () => (await run<Pin[]>('pins', 'readonly', s => s.getAll())).map(withOneKey)
export async function pin(network: string): Promise<Pin | undefined> {
  const stored = await run<Pin | undefined>('pins', 'readonly', s => s.get(network.toLowerCase()))
  return stored && withOneKey(stored)
}
export const putPin = (p: Pin) =>
  run('pins', 'readwrite', s => s.put({ ...withOneKey(p), network: p.network.toLowerCase() }))

// changePin stores the result of a check that began with a pin. It does nothing if the user has replaced,
// confirmed or forgotten that pin meanwhile: the managed service decides how long a check takes.
export const changePin = (began: Pin, change: (now: Pin) => Pin) =>
  run('pins', 'readwrite', s => {
    const read = s.get(began.network)
    read.onsuccess = () => {
      const now: Pin | undefined = read.result
      if (now?.key === began.key && now.at === began.at && now.how === began.how) s.put(withOneKey(change(now)))
    }
    return read
  })
export const dropPin = (network: string) => run('pins', 'readwrite', s => s.delete(network.toLowerCase()))
export const signatures = () => run<Signature[]>('signatures', 'readonly', s => s.getAll())
export const addSignature = (s: Signature) => run('signatures', 'readwrite', st => st.add(s))
export const draft = <T>(name: string) => run<T | undefined>('drafts', 'readonly', s => s.get(name))
export const putDraft = (name: string, v: unknown) => run('drafts', 'readwrite', s => s.put(v, name))
// putRecord is putDraft for what has to be on the disk when it returns.
export const putRecord = (name: string, v: unknown) =>
  run('drafts', 'readwrite', s => s.put(v, name), { durability: 'strict' })
export const dropDraft = (name: string) => run('drafts', 'readwrite', s => s.delete(name))
