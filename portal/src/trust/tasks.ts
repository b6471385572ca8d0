// Charters, trust files and successions. All rules are in Go: this file only carries a node's responses there.
// Files are in base64.
import type * as schema from '../../generated/schema'
import type { Anchor } from '../crypto/anchor'
import { base64, hex } from '../crypto/bytes'
import type { Consortium, Root, Signatory } from '../crypto/db'
import { sentence } from '../verify/steps'
import { Verifier, type Again, type Finding, type RecoveryVerdict } from '../verify/verifier'
import type { Reader } from './node'

// OwnKeys is charter.Own of the Go code.
export interface OwnKeys {
  name: string
  certificate: string
  encryption_keys?: Record<string, string> // PEM or 'none', by where it was found
}

// CharterResult is charter.Result of the Go code, with the holders of shares.
export interface CharterResult {
  accepted: boolean
  verdict: string
  hint?: string
  hardware: boolean // it proves the result, with code that the charter allows
  differences: { stage: 'own' | 'founding' | 'present'; field: string; text: string }[]
  changes?: string // a digest of the differences, if a member may accept them
  not_compared: string[]
  warnings: string[]
  readers: schema.ReadersAnswer
}

export interface NewFile {
  file: string
  consortium: Consortium
}

export interface Unsigned {
  signed: number
  needed: number
  missing: Signatory[]
}

// Followed has either trusted or refusal.
export interface Followed {
  trusted?: { service_certificate: string; fingerprint: string; root: Root; warnings?: string[] }
  refusal?: { reason: string; message: string }
  consortium: Consortium
  successions?: string
  unsigned?: Unsigned
}

// Status is signing.Status of the Go code.
interface Status {
  members: Signatory[]
  members_digest: string
  recovery?: Unsigned
  refusal?: string
  outdated?: string
  unproven?: { added?: Signatory[]; removed?: Signatory[]; digest: string }
}

export interface Signer {
  service: string // the pinned certificate
  network: string
  trustFile: string
  member: string // its certificate
  records?: string
}

// RecoveryInput is what only the member can say about a recovery.
export interface RecoveryInput {
  previous?: string // the fingerprint of the lost service
  policy?: string
  acceptLoss?: number
  acceptChanges?: string
  replaceOriginal?: boolean
}

// Vote, Seen, Known and Consent are those of the Go package recovery.
export interface Vote {
  proposal: string
  actions: string[] | null
  // Votes that 0.5.0 has saved lack these.
  after?: string
  service?: string
  changes?: object[]
}

// Baseline is recovery.Baseline. Only the Go code reads its other fields, and changes any.
export interface Baseline {
  rules?: Partial<Anchor['tables']>
  shown_digest?: string
  access?: { tables: Anchor['tables']; statement?: string; holders?: { ledger?: Record<string, { roles: string[] }> } }
}

export type BaselineChange =
  | { shown: { joinPolicy: object; tables: Anchor['tables'] } }
  | { access: object }
  | { roles: { id: string; before: string[]; after: string[] } }
  | { vote: Vote }
  | { approved: Baseline }
  | { lift: string }

export interface Seen {
  anchor?: Anchor
  baseline?: Baseline
  stored?: { join_policy: object; join_policy_digest: string; former_policies?: object[] }
  before?: string[]
  imported?: object
  join_policy_outdated?: boolean
  committed?: string
  at?: Date
  votes?: Vote[]
  replaced_by?: string
}

export interface Known {
  key: string // without a policy, '' stands for the key that the node names
  lineage?: string[] // the keys that the network has had before
  named?: boolean
  seen: Record<string, Seen> // by service key
  hardware: boolean
  accepted?: string[]
  hosts: string[]
  members: string[]
  own: string[]
}

export interface Consent {
  verdict?: string
  loss?: number
  copy?: boolean
  replace_original?: boolean
}

// Rows has the rows of the tables that the browser knows, by group. Only the Go code reads a row.
export type Rows = Record<string, { digest: string; rows: object[] }>

export type Responses = Record<string, { status: number; body: string }> // by path

// Decision is signing.Output of the Go code.
export interface Decision {
  records: string | null
  statements?: string[]
  old_keys?: string[]
  again?: Again
  unsigned_firmware?: string
}

// Refused is signing.Error of the Go code.
export class Refused extends Error {
  constructor(
    readonly reason: string,
    message: string,
    readonly lost?: number,
    readonly changes?: string,
    readonly machine?: boolean,
  ) {
    super(sentence(message))
  }
}

// NoteList is note.List of the Go code.
export interface NoteList {
  proposerId?: string
  value: { certificate: string }[]
}

// Note is notes.Note of the Go code.
export interface Note {
  member_id: string
  name: string
  created_at: number
  ci: boolean
  proposer: boolean
  operator: boolean
  comment?: string
  result?: 'matches' | 'differs'
  checkout?: { repository?: string; commit?: string; directory?: string; modified?: boolean }
}

// NoteSummary is notes.Summary of the Go code.
export interface NoteSummary {
  source: 'verified' | 'unverified' | 'differs'
  statements: Note[]
  comments: Note[]
  ignored: string[]
}

// RulesUpgrade is tally.Upgrade of the Go code.
export interface RulesUpgrade {
  from: string
  text: string
  changes: string[]
  refusal?: string
}

interface Tasks {
  upgradeRules(input: { proposal: string }): RulesUpgrade | null
  givesOperatorAVote(input: { proposal: string }): boolean
  notes(input: { about: { service: string; id: string; digest: string }; list: NoteList }): NoteSummary
  makeTrustFile(input: { service: string; base?: string; afresh?: boolean }): NewFile
  addCode(input: { trustFile: string; policy: string }): string
  addEarlierKeys(input: { trustFile: string; record: string }): string
  follow(input: { trustFile: string; state: object; seen?: Root; key: string }): Followed
  status(input: { service: string; trustFile?: string }): Status
  review(input: {
    service: string
    known: Known
    rows?: Rows
    policy?: string
  }): RecoveryVerdict | { recovery: null; refusal: Finding }
  nextStep(input: { progress: unknown; member: string }): 'vote' | 'share' | 'sign' | 'wait'
  settles(doubts: Finding[]): string[] | null
  changeBaseline(input: { seen: Known['seen']; key: string } & BaselineChange): Record<string, Baseline>
  exportFile(input: { seen: Known['seen']; key: string; votes: Vote[] }): string
  importFile(input: {
    seen: Known['seen']
    keys: string[]
    file: string
  }): Record<string, Pick<Seen, 'anchor' | 'baseline' | 'votes' | 'imported'>>
  voteFor(input: { proposalId: string; proposal: string; settings?: object[] }): Vote | null
  succeed(
    input: Signer & RecoveryInput & Pick<Known, 'seen' | 'accepted'> & { rows?: Rows; root?: Root; rootKey?: string },
  ): Decision
  vote(input: Signer & { proposalId: string; proposal: string }): Decision
  confirmMembers(input: Signer & { digest: string }): Decision
  makeCharter(input: { name: string; request: string; example?: string; policy?: string }): string
  checkCharter(input: {
    service_certificate: string
    charter?: string
    members: OwnKeys[]
    accept_changes?: string
  }): CharterResult
}

const ROUNDS_MAX = 10_000
const ATTEMPTS_MAX = 100
const COMMIT_WAIT = 200 // milliseconds

let verifier: Verifier | undefined

async function started(): Promise<Verifier> {
  verifier ??= new Verifier()
  const own = verifier
  await own.ready.catch(e => {
    own.end()
    verifier = undefined // so that the next task loads it again
    throw e
  })
  return own
}

// attempt hands a task the responses for which it waits, until it ends.
async function attempt<T>(go: Verifier, first: { nonce: string }, read?: Reader) {
  const { nonce } = first
  let outcome = await go.round<T>(first)
  try {
    for (let i = 0; outcome.need; i++) {
      if (i === ROUNDS_MAX) throw new Error('The node’s responses lead to ever more requests. Use the command line.')
      const responses: Responses = {}
      // One at a time: a user has few tunnels, and the console needs them too.
      for (const path of new Set(outcome.need)) {
        const { status, body } = await read!(path)
        responses[path] = { status, body: base64(body) }
      }
      outcome = await go.round<T>({ nonce, responses })
    }
  } finally {
    if (outcome.need) await go.round({ nonce, abandon: true })
  }
  return outcome
}

export async function run<T extends keyof Tasks>(
  task: T,
  input: Parameters<Tasks[T]>[0],
  read?: Reader,
): Promise<ReturnType<Tasks[T]>> {
  const go = await started()
  const first = { task, input, time: new Date(), nonce: hex(crypto.getRandomValues(new Uint8Array(32))) }
  for (let i = 1; ; i++) {
    const { refusal, result } = await attempt<ReturnType<Tasks[T]>>(go, first, read)
    if (!refusal) return result
    if (refusal.reason !== 'again' || i === ATTEMPTS_MAX)
      throw new Refused(refusal.reason, refusal.message, refusal.lost, refusal.changes, refusal.machine)
    await new Promise(ok => setTimeout(ok, COMMIT_WAIT))
  }
}
