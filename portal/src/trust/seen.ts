// This browser's trusted state. It is found by a service's key, since the managed service chooses networks' names.
import { withAnchor, type Anchor } from '../crypto/anchor'
import * as db from '../crypto/db'
import { readRows } from './rows'
import { run, type Baseline, type BaselineChange, type Seen, type Vote } from './tasks'

export interface OwnVote extends Vote {
  // listed is a committed state in which a node has shown the proposal.
  listed?: { seqno: number; statement?: string }
}

// Learned is the part that pins lack. Like a member's record, it outlasts them.
export interface Learned {
  anchor?: Anchor // covers the join policy, and the results of the votes that are gone from here
  at?: number
  before?: string[] // the keys that the pin had earlier. It is saved before a node is asked for the rest
  baseline?: Baseline
  // Releases up to 0.6.0 have stored these two in place of a baseline.
  joinPolicy?: { digest: string; content: object }
  formerPolicies?: object[]
  votes?: OwnVote[]
  imported?: object // the rest of the files that the member has imported. Only the Go code reads it
  reported?: string // what the managed service said about the votes when a node was last asked
}

const DRAFT = 'trusted state'

export const learned = async (): Promise<Record<string, Learned>> => (await db.draft(DRAFT)) ?? {}

export async function changeAllLearned(change: (all: Record<string, Learned>) => Promise<void>): Promise<void> {
  await navigator.locks.request(DRAFT, async () => {
    const all = await learned()
    await change(all)
    await db.putRecord(DRAFT, all)
  })
}

export const changeLearned = (key: string, change: (now: Learned) => Learned | Promise<Learned>): Promise<void> =>
  changeAllLearned(async all => {
    all[key] = await change(all[key] ?? {})
  })

// baselineAfter is for a caller of changeLearned.
export const baselineAfter = async (key: string, change: BaselineChange): Promise<Baseline> =>
  (await run('changeBaseline', { seen: await allSeen(), key, ...change }))[key]!

// saveApproved keeps what a member has accepted by sending its share.
export const saveApproved = (key: string, approved: Baseline) =>
  changeLearned(key, async now => ({ ...now, baseline: await baselineAfter(key, { approved }) }))

// liftBan ends a ban for all keys that a network has had.
export const liftBan = (network: string, lift: string) =>
  changeAllLearned(async all => {
    const pin = (await db.pin(network))!
    const changed = await run('changeBaseline', { seen: await allSeen(), key: keysBefore(pin)[0] ?? pin.key, lift })
    for (const [key, baseline] of Object.entries(changed)) all[key] = { ...all[key], baseline }
  })

// saveVote remembers a yes vote, if a host would gain by dropping its result. Call it before the ballot is sent.
export async function saveVote(network: string, key: string, proposalId: string, proposal: string): Promise<void> {
  // Only the settings say which code a withdrawn release has. Without them, the vote is a doubt of its own.
  const settings = proposal.includes('withdraw_release') ? await readRows(network, key, 'rules') : undefined
  const cast = await run('voteFor', { proposalId, proposal, settings: settings?.rows })
  if (!cast) return
  const vote = { ...cast, service: key, after: (await allSeen())[key]?.anchor?.committed }
  await changeLearned(key, async now => {
    const votes = now.votes ?? []
    if (votes.some(v => v.proposal === proposalId)) return now
    return { ...now, votes: [...votes, vote], baseline: await baselineAfter(key, { vote }) }
  })
}

export const seqnoOf = (txid: string | undefined): number => Number(txid?.split('.')[1] ?? 0)

const anchorsOf = (pin: db.Pin): Anchor[] =>
  [...(pin.earlierAnchors ?? []), pin.anchor, pin.lastState?.anchor].filter(a => !!a)

export const ranOnHardware = (pin: db.Pin): boolean => !!pin.code || anchorsOf(pin).some(a => a.hardware)

const storedOf = ({ baseline, joinPolicy, formerPolicies }: Learned): Seen['stored'] =>
  baseline || !joinPolicy
    ? undefined
    : { join_policy: joinPolicy.content, join_policy_digest: joinPolicy.digest, former_policies: formerPolicies }

function seenOf(key: string, pins: db.Pin[], all: Record<string, Learned>): Seen {
  const own = all[key] ?? {}
  let anchor = own.anchor
  for (const other of pins.flatMap(anchorsOf)) anchor = withAnchor({ anchor }, other, key)?.anchor ?? anchor
  const files = pins.map(p => p.trustFile).filter(f => f?.key === key)
  const states = pins.map(p => p.lastState).filter(s => s?.anchor.service_key === key)
  const roots = files.map(f => f?.seen?.transaction_id).sort((a, b) => seqnoOf(b) - seqnoOf(a))
  // A relayed root can be replayed, so only a node's own response makes the state younger.
  const at = Math.max(...[own, ...states].map(s => s?.at ?? 0))
  // Up to 0.4.0, the browser never asked for the join policy. Since then, only the host can have withheld it.
  const shown = own.baseline?.shown_digest ?? own.joinPolicy?.digest
  const hasAsked = !!(own.before ?? shown)
  // There is no field latest, because this anchor follows each visit, and not only the member's own acts.
  return {
    anchor,
    baseline: own.baseline,
    stored: storedOf(own),
    before: own.before,
    imported: own.imported,
    join_policy_outdated: hasAsked && !!anchor?.hardware && shown !== anchor.tables.join_policy,
    committed: roots[0],
    at: at ? new Date(at) : undefined,
    votes: own.votes,
  }
}

export const keysBefore = (pin: db.Pin): string[] => (pin.before ?? []).map(b => b.key)

// linkSuccessors says which key has followed which. A key counts only once its service was seen open. The pin of
// a recovery that waits for shares would otherwise excuse that it lacks the key before it.
function linkSuccessors(seen: Record<string, Seen>, history: string[]): void {
  let earlier: Seen[] = []
  for (const key of new Set(history)) {
    seen[key] ??= {}
    const own = seen[key]
    if (own.anchor || own.committed) {
      for (const replaced of earlier) replaced.replaced_by ??= key
      earlier = []
    }
    earlier.push(own)
  }
}

// allSeen returns what this browser has verified, by service key.
export async function allSeen(): Promise<Record<string, Seen>> {
  const pins = await db.pins()
  const all = await learned()
  const pinned = pins.flatMap(p => [p.trustFile?.key ?? p.key, ...anchorsOf(p).map(a => a.service_key)])
  const keys = new Set([...pinned, ...Object.keys(all)])
  const seen = Object.fromEntries([...keys].map(key => [key, seenOf(key, pins, all)]))
  for (const pin of pins) linkSuccessors(seen, [...keysBefore(pin), pin.key])
  for (const [key, { before = [] }] of Object.entries(all)) linkSuccessors(seen, [...before, key])
  return seen
}
