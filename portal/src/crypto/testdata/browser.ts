// Stands in for what a browser gives the portal: its database, its locks, and the worker with the Go verifier.
import { readFileSync } from 'node:fs'
import { vi } from 'vitest'
import '../../../generated/wasm_exec.js'

interface Store {
  keyPath?: string
  rows: { key: unknown; value: object }[]
}

export interface Database {
  name: string
  version: number
  stores: Record<string, Store>
}

// Responses has a node's responses by path, with bodies in base64.
export type Responses = Record<string, { status: number; body: string }>

// withoutKeepers completes recorded responses. The review of 0.4.0 did not read members, keepers, proposals and rows.
export const withoutKeepers = (recorded: Responses): Responses => ({
  '/gov/service/members?api-version=2024-07-01': { status: 200, body: btoa('{"value":[]}') },
  '/gov/service/keepers?api-version=2024-07-01': { status: 200, body: btoa('{"value":[]}') },
  '/gov/members/proposals?api-version=2024-07-01': { status: 200, body: btoa('{"value":[]}') },
  '/node/founding?rows=users': { status: 200, body: btoa('{}') },
  ...recorded,
})

function request(result: unknown): object {
  const made: { result: unknown; onsuccess?: () => void } = { result }
  queueMicrotask(() => made.onsuccess?.())
  return made
}

function objectStore(store: Store, transaction: object): object {
  const remove = (key: unknown): object => {
    store.rows = store.rows.filter(row => row.key !== key)
    return request(undefined)
  }
  const put = (value: Record<string, unknown>, given?: string): object => {
    const key = store.keyPath ? value[store.keyPath] : given
    remove(key)
    store.rows.push({ key, value: structuredClone(value) })
    return request(key)
  }
  return {
    transaction,
    put,
    add: (value: object) => put({ ...value, [store.keyPath!]: store.rows.length + 1 }),
    delete: remove,
    get: (key: unknown) => request(structuredClone(store.rows.find(row => row.key === key)?.value)),
    getAll: () => request(structuredClone(store.rows.map(row => row.value))),
    openCursor: () => request(null), // only the locking of a key asks, for users that were stored before it
  }
}

// stubBrowser lets the portal read and change a database. Version 0 is that of a new browser.
export function stubBrowser(database: Database): void {
  const result = {
    createObjectStore(name: string, how?: object): void {
      database.stores[name] = { ...how, rows: [] }
    },
    transaction(): object {
      const made: { objectStore: (name: string) => object; oncomplete?: () => void } = {
        objectStore: name => objectStore(database.stores[name]!, made),
      }
      setImmediate(() => made.oncomplete?.())
      return made
    },
  }
  const open = (name: string, version: number): object => {
    const oldVersion = database.version
    if (oldVersion && name !== database.name) throw new Error(`the stored database is ${database.name}, not ${name}`)
    Object.assign(database, { name, version })
    const made: { result: object; onupgradeneeded?: (event: object) => void; onsuccess?: () => void } = { result }
    queueMicrotask(() => {
      if (version > oldVersion) made.onupgradeneeded?.({ oldVersion, newVersion: version })
      made.onsuccess?.()
    })
    return made
  }
  vi.stubGlobal('indexedDB', { open })
  vi.stubGlobal('IDBKeyRange', { bound: () => undefined })
  vi.stubGlobal('navigator', { locks: { request: (_: string, task: () => unknown) => task() } })
}

const bytesAsText = (_: string, value: unknown): unknown =>
  value instanceof Uint8Array ? { $bytes: Buffer.from(value).toString('base64') } : value

export const encode = (value: unknown): string => `${JSON.stringify(value, bytesAsText, 2)}\n`

export const decode = (text: string): Database =>
  JSON.parse(text, (_, value) => (value?.$bytes ? new Uint8Array(Buffer.from(value.$bytes, 'base64')) : value))

declare const Go: new () => {
  importObject: WebAssembly.Imports
  env: object
  run(i: WebAssembly.Instance): Promise<void>
}
declare const synodVerifier: {
  round(input: string): string
  share(share: Uint8Array, options: string): string
  ownShare(encrypted: Uint8Array, options: string): string
}

// The table of recoveries brings a module that trusts its simulated chips.
const { SYNOD_VERIFIER, SYNOD_SIMULATED_ROOTS = '' } = process.env

async function startGo(): Promise<void> {
  const go = new Go()
  go.env = { SYNOD_SIMULATED_ROOTS }
  const code = readFileSync(SYNOD_VERIFIER ?? new URL('../../../generated/verifier.wasm', import.meta.url))
  const { instance } = await WebAssembly.instantiate(code, go.importObject)
  void go.run(instance)
}

function resultOf(json: string): unknown {
  const out = JSON.parse(json)
  if (out.error) throw new Error(out.error)
  return out
}

let started: Promise<void> | undefined

export class Verifier {
  readonly ready: Promise<void>

  constructor() {
    started ??= startGo()
    this.ready = started
  }

  round(input: unknown): unknown {
    return resultOf(synodVerifier.round(JSON.stringify(input)))
  }

  async ownShare(encrypted: Uint8Array, options: unknown): Promise<void> {
    await this.ready
    resultOf(synodVerifier.ownShare(encrypted, JSON.stringify(options)))
  }

  end(): void {} // all verifiers of a test share one module

  async share(share: Uint8Array, options: unknown): Promise<unknown> {
    await this.ready
    return resultOf(synodVerifier.share(share, JSON.stringify(options)))
  }
}
