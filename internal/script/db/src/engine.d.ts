// What synod:db uses of a node.

type KvEntry = [key: ArrayBuffer, value: ArrayBuffer]

interface KvMap {
  readonly size: number
  has(key: ArrayBuffer): boolean
  get(key: ArrayBuffer): ArrayBuffer | undefined
  getVersionOfPreviousWrite(key: ArrayBuffer): number | undefined
  set(key: ArrayBuffer, value: ArrayBuffer): void
  delete(key: ArrayBuffer): void
  range(options: { from?: ArrayBuffer; to?: ArrayBuffer; reverse?: boolean; limit: number }): KvEntry[]
}

/**
 * The node's helpers, in internal/script/js/rows.go. A table is the text of described.ts, rows and shares are JSON, and
 * keys are hexadecimal. They take only usual rows, and leave each judgement and its error to this module.
 */
interface Rows1 {
  /** Returns undefined unless the value is plain JSON. */
  json(value: unknown): string | undefined
  /** Returns the index of a value that is no part of a tuple. */
  encode(parts: unknown[]): string | number
  /** Returns the parts, and then the rest of the key. */
  decode(key: string): unknown[]
  /** Grows whenever a script reads the clock, randomness or ccf.kv. */
  reads(): number
  /** Returns how many of the rows it has written. */
  write(table: string, rows: string[], mayReplace: boolean, compute: RowsCompute): number
  /** Returns the size of the stored value, or undefined if a sum would be too large. The job's rewrite has from. */
  store(
    table: string,
    key: string,
    row: string | undefined,
    shares: string,
    from: number | undefined,
  ): number | undefined
  /** The same for the copies of the sums that a check has. */
  trial(table: string, key: string, shares: string): number | undefined
  /** The rows have commas between them. Returns undefined if one is not stored in the table's version. */
  page(
    table: string,
    index: string,
    from: string,
    to: string,
    reverse: boolean,
    limit: number,
  ): [rows: string, cursorAt: string | undefined] | undefined
  visit(table: string, step: string, upgrade: RowsUpgrade, compute: RowsCompute): RowsVisited
}

type RowsCompute = (row: unknown) => string
type RowsUpgrade = (row: unknown, version: number, key: string) => string

interface RowsVisited {
  /** The key of the first row that it has not taken. */
  next?: string
  rows: number
  bytes: number
  differs: boolean
  /** The IDs of the views in which a row's share differs. */
  stale: string[]
}

declare const ccf: {
  rows1: Rows1
  kv: Record<string, KvMap>
  strToBuf(text: string): ArrayBuffer
  bufToStr(bytes: ArrayBuffer): string
  jsonCompatibleToBuf(value: unknown): ArrayBuffer
  bufToJsonCompatible<T>(bytes: ArrayBuffer): T
  crypto: { digest(algorithm: 'SHA-256', data: ArrayBuffer): ArrayBuffer }
  savepoint: { begin(): void; end(keep: boolean): void; hasPendingJobs(): boolean }
  rpc: { getRawQuery(): string; setApplyWrites(apply: boolean): void }
}

interface Uint8Array {
  toHex(): string
  toBase64(options: { alphabet: 'base64url'; omitPadding: true }): string
}

interface Uint8ArrayConstructor {
  fromHex(text: string): Uint8Array<ArrayBuffer>
  fromBase64(text: string, options: { alphabet: 'base64url' }): Uint8Array<ArrayBuffer>
}

declare const console: { warn(text: string): void }

interface String {
  isWellFormed(): boolean
}
