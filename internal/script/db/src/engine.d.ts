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

declare const ccf: {
  kv: Record<string, KvMap>
  strToBuf(text: string): ArrayBuffer
  bufToStr(bytes: ArrayBuffer): string
  jsonCompatibleToBuf(value: unknown): ArrayBuffer
  bufToJsonCompatible<T>(bytes: ArrayBuffer): T
  crypto: { digest(algorithm: 'SHA-256', data: ArrayBuffer): ArrayBuffer }
  savepoint?: { begin(): void; end(keep: boolean): void; hasPendingJobs(): boolean }
  rpc: { setApplyWrites(apply: boolean): void }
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
