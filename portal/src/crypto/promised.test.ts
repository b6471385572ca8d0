// What releases left with members stays readable: docs/compatibility.md.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { anchorFor } from './anchor'
import { concat, utf8, type Bytes } from './bytes'
import { decryptShare, hold, openKeyFile } from './keys'
import { WrongPassphrase } from './pbes2'
import { decodePEM } from './pem'

const read = (version: string, name: string) =>
  readFileSync(join(__dirname, `testdata/release-${version}`, name), 'utf8')

test.each([
  ['0.1.0', '94c8c4e036b197cc32b368107a073a85f353ab8803f3ff1de198a090067e9f8e'],
  ['0.2.0', '96bc6a7670a8b40bf20dbee8a59a6cfc2636747ca73b9a032a78e83f0d48fe6a'],
  ['0.3.0', '716c273e2e58c184b292157f406a18e79c0dbea0c48656c749e0347ab1e463c7'],
  ['0.4.0', '02947cf330e7c7eb4758f9a686903e3b557c77450926b0549f65dfcf30c9099d'],
  ['0.5.0', '2e15376bc3bfb65591363627bc2a924921e5b669f1f468984f07b3cbe8dc1da6'],
  ['0.6.0', '1a2006f325d328d58261ee8bda0d6993e23702bd276d2c073385969ba6ee932b'],
])('a key file of %s opens: it signs, and decrypts a recovery share', async (version, memberId) => {
  const file = read(version, 'member.pem')
  const member = await openKeyFile(file, 'correct horse battery staple') // which signs once to try
  expect(member.memberId).toBe(memberId)
  const held = await hold(member, 'bank', 'alice', true)
  const spki = decodePEM(member.encryptionKey!)[0]!.bytes
  const key = await crypto.subtle.importKey('spki', spki, { name: 'RSA-OAEP', hash: 'SHA-256' }, false, ['encrypt'])
  const sealed = new Uint8Array(await crypto.subtle.encrypt({ name: 'RSA-OAEP' }, key, utf8('a share'))) as Bytes
  expect(concat(await decryptShare(held.decrypter!, sealed))).toEqual(utf8('a share'))
  await expect(openKeyFile(file, 'another passphrase')).rejects.toThrow(WrongPassphrase)
})

// The stores of a browser that has used 0.1.0, by their key paths.
const kept = new Map<string, string | undefined>([
  ['keys', 'memberId'],
  ['pins', 'network'],
  ['signatures', 'id'],
  ['drafts', undefined],
])

afterEach(() => vi.unstubAllGlobals())

test('the keys in a browser are found, and no newer version of the database removes them', async () => {
  const stores = new Map(kept)
  const result = {
    objectStoreNames: { contains: (name: string) => stores.has(name) },
    createObjectStore(name: string, how?: { keyPath?: string }) {
      if (stores.has(name))
        throw new Error(`the store ${name} is there already: create it only if event.oldVersion is 0`)
      stores.set(name, how?.keyPath)
    },
    deleteObjectStore(name: string) {
      throw new Error(`the store ${name} holds what members keep`)
    },
    transaction(name: string) {
      if (!stores.has(name)) throw new Error(`there is no store ${name}`)
      const t: { oncomplete?: () => void; objectStore: () => object } = {
        objectStore: () => ({ getAll: () => ({ result: [name] }) }),
      }
      queueMicrotask(() => t.oncomplete?.())
      return t
    },
  }
  vi.stubGlobal('indexedDB', {
    open(name: string, version: number) {
      expect(name).toBe('synod')
      const r: { result: typeof result; onupgradeneeded?: (e: object) => void; onsuccess?: () => void } = { result }
      queueMicrotask(() => {
        if (version > 1) r.onupgradeneeded?.({ oldVersion: 1, newVersion: version })
        r.onsuccess?.()
      })
      return r
    },
  })
  const db = await import('./db')
  expect([await db.keys(), await db.pins(), await db.signatures()]).toEqual([['keys'], ['pins'], ['signatures']])
  for (const [name, path] of kept) expect(stores.get(name), name).toBe(path)
})

test.each([
  ['0.2.0', [undefined, undefined]],
  ['0.3.0', ['4.20', '2.7']],
])('the rows that %s put into a browser are found under their keys', async (release, anchors) => {
  type Row = { key?: string; value: Record<string, unknown> }
  const stored: { name: string; version: number; stores: Record<string, { keyPath?: string; rows: Row[] }> } =
    JSON.parse(read(release, 'database.json'))
  expect(new Map(Object.entries(stored.stores).map(([name, store]) => [name, store.keyPath]))).toEqual(kept)
  const result = {
    transaction(name: string) {
      const { keyPath, rows } = stored.stores[name]!
      const getAll = () => ({ result: rows.map(r => r.value) })
      const get = (key: string) => ({ result: rows.find(r => (keyPath ? r.value[keyPath] : r.key) === key)?.value })
      const t: { oncomplete?: () => void; objectStore: () => object } = { objectStore: () => ({ getAll, get }) }
      queueMicrotask(() => t.oncomplete?.())
      return t
    },
  }
  vi.stubGlobal('indexedDB', {
    open(name: string, version: number) {
      expect(name).toBe(stored.name)
      expect(version).toBeGreaterThanOrEqual(stored.version)
      const r: { result: typeof result; onsuccess?: () => void } = { result }
      queueMicrotask(() => r.onsuccess?.())
      return r
    },
  })
  vi.resetModules() // db keeps the database that it has opened
  const db = await import('./db')
  // These name the properties through the types, so that the type check finds a renamed one.
  const [key] = await db.keys()
  expect([key?.network, key?.label, key?.exported, key?.signer, key?.decrypter]).toEqual([
    'bank',
    'alice',
    true,
    {},
    {},
  ])
  const pin = await db.pin('Bank')
  expect([pin?.key, pin?.certificate, pin?.tip]).toEqual(['ab'.repeat(32), key?.certificate, '2.7'])
  expect(db.origins[pin!.how]).toBeDefined()
  expect(['ab', 'ef'].map(k => anchorFor(pin!, k.repeat(32))?.committed)).toEqual(anchors)
  const [signed] = await db.signatures()
  expect([signed?.memberId, signed?.kind, signed?.proposalId]).toEqual([key?.memberId, 'ballot', 'p1'])
  expect(await db.draft('users of bank')).toEqual([key])
})
