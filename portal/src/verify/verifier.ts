// The Go verifier in a worker, as functions.
import type { ReadersAnswer } from '../../generated/schema'
import type { Anchor, Digests } from '../crypto/anchor'

export type WorkerRequest =
  | { id: number; kind: 'start'; wasm: string | ArrayBuffer }
  | { id: number; kind: 'receipt'; body: Uint8Array; options: string }
  | { id: number; kind: 'ledger'; files: { name: string; blob: Blob }[]; options: string }
  | { id: number; kind: 'digest'; file: Blob; salt?: Uint8Array }
  | { id: number; kind: 'entry'; seqno: number }
  | { id: number; kind: 'evidence' | 'service' | 'audit' | 'round'; input: string }
  | { id: number; kind: 'share' | 'ownShare'; share: Uint8Array; options: string }

export interface WorkerResponse {
  id: number
  done?: string
  progress?: string
  failed?: string
}

export interface Step {
  name: string
  value?: string
  result: 'ok' | 'failed' | 'not reached' | 'not compared' | 'unproven'
  text?: string
  hint?: string
}

// LedgerEntry is wire.Entry of the Go code.
export interface LedgerEntry {
  collectionId: string
  contents: string
  transactionId: string
  // Only a receipt with metadata proves these. Entries of releases up to 0.3.0 have no writer and no time.
  tags?: string[]
  time?: string
  writer?: string
}

// FileDigest is what a ledger records of a file.
export interface FileDigest {
  hex: string
  contents: string // of the entry
}

export interface ReceiptVerdict {
  verified: boolean
  trusted?: string | null // the fingerprint of the given key that matched
  kind: string
  is_signature: boolean
  transaction_id?: string
  root?: string
  write_set_digest?: string
  claims_digest?: string
  node_id?: string
  entry?: LedgerEntry // that a ledger's receipt proves
  hidden?: boolean // the receipt has only a digest of its entry
  notarized?: { salted: boolean } // the entry has the digest of a file
  file?: string // the name of the file that has this digest; the page adds it
  decoded?: Entry // from the bytes in the option entry, if the receipt proves them
  steps: Step[]
  error?: string
  hint?: string
}

// EvidenceVerdict is evidence.Result of the Go code.
export interface EvidenceVerdict {
  accepted: boolean
  hardware: boolean
  verdict: string
  hint?: string
  node_id?: string
  evidence_format: string
  note?: string
  warning?: string
  steps: Step[]
}

// Files are in base64.
export interface EvidenceInput {
  report: string
  endorsements: string[]
  uvm?: string
  policy?: string
  allowVirtual: boolean
}

// NodeResponses is evidence.Answers of the Go code.
export interface NodeResponses {
  nodeCertificate: string
  serviceCertificate: string
  attestation: unknown
  nonce: string
  nodes: unknown
  keyHolders?: unknown
  joinPolicy: unknown
  constitution: string
  endpoints?: unknown
  modules?: Record<string, string>
  native: boolean
}

// AuditReport is audit.Report of the Go code.
export interface AuditReport {
  accepted: boolean
  problems: string[]
  address: string
  time: string
  fingerprint: string
  compared: boolean
  service_status: string
  identities: { fingerprint: string; present: boolean; endorsed: boolean; first?: string; last?: string }[]
  evidence: EvidenceVerdict
  code: { kind: string; value: string; detail?: string; origin: string }[]
  proposals: {
    id: string
    actions: string[]
    proposer: { id: string; name?: string }
    reason?: { title?: string; description?: string; links?: string[] }
    votes: { id: string; name?: string; side: 'for' | 'against' | 'unknown'; basis: string; comment?: string }[]
  }[]
  receipt?: ReceiptVerdict
  receipt_by?: string
  who_can_read: ReadersAnswer
  notes: string[]
}

export interface Row {
  tx: string
  size: number
  private: number
  sig?: boolean
  pruned?: boolean // retention has removed it
  signed?: boolean // only in rows from the verifier
  tables: string[]
}

export interface Chunk {
  file: string
  first: number
  last: number
  size_bytes: number
  committed: boolean
}

export interface LedgerVerdict {
  verified: boolean // a trusted key has signed
  consistent: boolean // no check has failed
  trusted?: string | null // the fingerprint of that key
  pruned_text?: string // about the entries that retention has removed
  unchecked_text?: string // about signatures that the verifier cannot check
  unsigned_entries?: number // after good; the other numbers leave them out
  chunks: Chunk[] | null
  skipped: string[] | null
  entries: number
  size_bytes: number
  signatures: number
  services: { since: string; status: string; key_id: string }[] | null
  last: string
  good: string
  floor?: { result: string } // with a trust file
  floor_text?: string
  torn?: { file: string; offset: number; size_bytes: number; reason: string }
  error?: string
  hint?: string
}

export interface LedgerResponse {
  verdict: LedgerVerdict
  rows: Row[] // with the option rows
}

export interface Progress {
  text: string
  percent: number
}

export interface Entry {
  transaction_id: string
  file: string
  offset: number
  size_bytes: number
  signature: boolean
  private_bytes: number
  claims_digest: string
  write_set_digest: string
  leaf: string
  tables: { name: string; writes: { key: string; value: unknown }[]; removes: string[] }[]
  texts?: string[][] // from the verifier: each table's written values, exactly
  signed?: boolean
}

// EncryptedShare is a recovery share that only the nodes can read whose key was verified.
export interface EncryptedShare {
  sealed: string // base64
  checked: Checked
  notices?: Finding[] | null
  accepted?: string[] | null // for the member's later steps
  baseline?: object | null // of the new key
  error?: string
}

// Checked is a founding statement that is as expected.
export interface Checked {
  digest: string
  hardware: boolean
  previous: { service_key: string; last: string; snapshot?: string; snapshot_recorded?: boolean }
  tables: Digests
  ceiling: boolean // the keys go to no virtual node
  seen?: Anchor // the member's anchor, if that is of the lost service
}

// Finding is recovery.Finding of the Go code.
export interface Finding {
  kind: string
  text: string
  bans?: string[] // that a member would have to lift
}

// Again is recovery.Again of the Go code.
export interface Again {
  users?: { name: string; args: Record<string, unknown> }[]
  members?: { name: string; args: Record<string, unknown> }[]
}

// RecoveryVerdict is recovery.Verdict of the Go code, for a service that is a recovery of the known one.
export interface RecoveryVerdict {
  id: string
  recovery: Checked & { service_key: string }
  proof?: 'evidence' | 'host' | 'own'
  refusal?: Finding
  doubts?: Finding[]
  notices?: Finding[]
  settles?: string[] // what a member who answers all doubts is not asked again
  readmits?: Finding // stops the share, until the recovering service has repeated a ban
  again?: Again // removes those who would return
  changed?: object[]
  lost?: number
  seen_at?: string
}

// Withheld has a refusal, or doubts that need the member's consent.
export interface Withheld {
  verdict: Omit<RecoveryVerdict, 'recovery'>
}

// OfflineTrust says whose receipt or ledger is expected. Files are in base64.
export interface OfflineTrust {
  serviceCert?: string
  trustFile?: string
  successions?: string
  earlier?: OfflineTrust[] // the files that were renewed into trustFile
}

export interface Source {
  worker: () => Worker
  wasm: () => Promise<string | ArrayBuffer>
}

let source: Source

export function setSource(s: Source) {
  source = s
}

export class Verifier {
  private worker = source.worker()
  private next = 1
  private waiting = new Map<number, { done(s: string): void; failed(e: Error): void; progress?(s: string): void }>()
  readonly ready: Promise<unknown>

  constructor() {
    this.worker.onmessage = (e: MessageEvent<WorkerResponse>) => {
      const a = e.data
      const w = this.waiting.get(a.id)
      if (a.progress !== undefined) return w?.progress?.(a.progress)
      this.waiting.delete(a.id)
      if (a.failed !== undefined) w?.failed(new Error(a.failed))
      else w?.done(a.done!)
    }
    this.ready = source.wasm().then(wasm => this.ask({ id: 0, kind: 'start', wasm }))
    this.ready.catch(() => undefined) // each method reports it, but the verifier can be ended before any is called
  }

  private ask(q: WorkerRequest, progress?: (s: string) => void): Promise<string> {
    const id = this.next++
    return new Promise((done, failed) => {
      this.waiting.set(id, { done, failed, progress })
      this.worker.postMessage({ ...q, id })
    })
  }

  async receipt(
    body: Uint8Array,
    options: OfflineTrust & { claimsDigest?: string; tx?: string; entry?: string },
  ): Promise<ReceiptVerdict> {
    await this.ready
    return JSON.parse(await this.ask({ id: 0, kind: 'receipt', body, options: JSON.stringify(options) }))
  }

  // digest returns null if the file cannot be read to its end.
  async digest(
    file: Blob,
    salt: Uint8Array | undefined,
    progress: (percent: number) => void,
  ): Promise<FileDigest | null> {
    await this.ready
    return JSON.parse(await this.ask({ id: 0, kind: 'digest', file, salt }, percent => progress(Number(percent))))
  }

  async ledger(
    files: { name: string; blob: Blob }[],
    options: OfflineTrust & { contains?: string; rows?: boolean },
    progress: (p: Progress) => void,
  ): Promise<LedgerResponse> {
    // The verifier sees one directory, in which a file would hide another of the same name.
    const names = files.map(f => f.name).sort()
    const repeated = names.find((name, i) => name.startsWith('ledger_') && name === names[i + 1])
    if (repeated) throw new Error(`Two files are named ${repeated}. Verify each copy of a ledger on its own.`)
    await this.ready
    const rows: Row[][] = []
    const json = await this.ask(
      { id: 0, kind: 'ledger', files, options: JSON.stringify({ dir: '/ledger', ...options }) },
      s => {
        const update: Progress & { rows?: Row[] } = JSON.parse(s)
        rows.push(update.rows ?? [])
        progress(update)
      },
    )
    return { verdict: JSON.parse(json), rows: rows.flat() }
  }

  // entry decodes one of the rows that ledger has returned.
  async entry(seqno: number): Promise<Entry> {
    await this.ready
    const out = JSON.parse(await this.ask({ id: 0, kind: 'entry', seqno }))
    if (out.error) throw new Error(`${out.error}.`)
    return out
  }

  async evidence(input: EvidenceInput): Promise<EvidenceVerdict[]> {
    return (await this.judge<{ evidence: EvidenceVerdict[] }>('evidence', input)).evidence
  }

  service(input: {
    answers: NodeResponses
    serviceCert: string
    successions?: string
    policy?: string
    allowVirtual: boolean
  }): Promise<EvidenceVerdict> {
    return this.judge('service', input)
  }

  // The files are in base64.
  audit(input: { record: string; fingerprint: string; receipt?: string; policy?: string }): Promise<AuditReport> {
    return this.judge('audit', input)
  }

  // round returns the result of a task of trust/tasks.ts, or the paths whose responses it needs first.
  round<T>(round: unknown): Promise<{
    need?: string[]
    refusal?: { reason: string; message: string; lost?: number; changes?: string; machine?: boolean }
    result: T
  }> {
    return this.judge('round', round)
  }

  private async judge<T>(kind: 'evidence' | 'service' | 'audit' | 'round', input: unknown): Promise<T> {
    await this.ready
    const out = JSON.parse(await this.ask({ id: 0, kind, input: JSON.stringify(input) })) as T & {
      error?: string
      hint?: string
    }
    if (out.error) throw new Error(out.hint ? `${out.error}. Advice: ${out.hint}.` : `${out.error}.`)
    return out
  }

  // ownShare throws unless a node of the service has signed that this is the member's encrypted share.
  async ownShare(encrypted: Uint8Array, options: { offer: unknown; serviceCert: string; member: string }) {
    await this.ready
    const out = JSON.parse(
      await this.ask({ id: 0, kind: 'ownShare', share: encrypted, options: JSON.stringify(options) }),
    )
    if (out.error) throw new Error(`The share was not decrypted: ${out.error}.`)
  }

  // share encrypts a recovery share to the key in the founding statement, if the review accepts the recovery.
  async share(
    share: Uint8Array,
    options: { offer: unknown; serviceCert: string; member: string; review: object },
  ): Promise<EncryptedShare | Withheld> {
    await this.ready
    const out = JSON.parse(
      await this.ask({ id: 0, kind: 'share', share, options: JSON.stringify(options) }),
    ) as EncryptedShare
    if (out.error) throw new Error(`The share was not sent: ${out.error}.`)
    return out
  }

  // end frees the worker's memory, which only grows.
  end() {
    this.worker.terminate()
    for (const w of this.waiting.values()) w.failed(new Error('Verification was stopped.'))
  }
}
