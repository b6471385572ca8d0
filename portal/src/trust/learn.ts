// Reads the join policy and the results of the member's votes into the trusted state. The managed service chooses
// the node for each request, so one response can be older than another, or uncommitted.
import { GOV, type Proposal } from '../api/portal'
import type { Anchor } from '../crypto/anchor'
import { text } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import { direct, readJSON, relayed, type Reader } from './node'
import { allSeen, baselineAfter, changeLearned, learned, seqnoOf, type Learned, type OwnVote } from './seen'

const JOIN_POLICY = `/gov/service/join-policy?api-version=${GOV}`
const PROPOSALS = `/gov/members/proposals?api-version=${GOV}`
const COMMIT_TRIES = 5
const COMMIT_WAIT = 500 // milliseconds

// Watch is founding.Watch of the Go code.
interface Watch {
  anchor: Anchor
  written: { join_policy: Record<string, number> }
}

interface Committed<T> {
  body: T
  seqno: number
}

type Proposals = { value: Proposal[] }

async function readCommitted<T>(read: Reader, path: string): Promise<Committed<T>> {
  const response = await read(path)
  const txid = response.headers?.['x-ms-ccf-transaction-id']
  if (response.status !== 200 || !txid) throw new Error(`The node shows no state at ${path}.`)
  for (let i = 0; i < COMMIT_TRIES; i++) {
    const { status } = await readJSON<{ status: string }>(read, `/node/tx?transaction_id=${txid}`)
    if (status === 'Committed') return { body: JSON.parse(text(response.body)), seqno: seqnoOf(txid) }
    if (status === 'Invalid') break
    await new Promise(ok => setTimeout(ok, COMMIT_WAIT))
  }
  throw new Error(`Transaction ${txid} is not committed.`)
}

const stateOf = (vote: OwnVote, list: Proposals): string | undefined =>
  list.value.find(p => p.proposalId === vote.proposal)?.proposalState

// stillOpen returns the vote, unless the list shows its result.
function stillOpen(vote: OwnVote, { body, seqno }: Committed<Proposals>, { statement }: Anchor): OwnVote[] {
  const state = stateOf(vote, body)
  if (state === 'Open') return [{ listed: { seqno, statement }, ...vote }]
  if (state && state !== 'Dropped') return []
  // Nodes remove decided proposals. But a node that lags lacks one too, and so can a resume from older disks.
  const isDecided = vote.listed && vote.listed.seqno < seqno && vote.listed.statement === statement
  return isDecided ? [] : [vote]
}

// reportedStates only saves tunnels: with a lie, a vote stays.
async function reportedStates(network: string, { votes }: Learned): Promise<string | undefined> {
  if (!votes?.length) return undefined
  const list = await readJSON<Proposals>(relayed(network), PROPOSALS)
  return votes.map(vote => `${vote.proposal} ${stateOf(vote, list)}`).join()
}

// learn asks a node if something has changed, and returns whether it has asked. With again, it asks for the votes in any case.
export async function learn(network: string, key: string, again: boolean): Promise<boolean> {
  const own = (await learned())[key] ?? {}
  const newest = (await allSeen())[key]?.anchor
  const isUnread = (a?: Anchor) =>
    !!(a?.hardware || own.baseline?.shown_digest) && a?.tables.join_policy !== own.baseline?.shown_digest
  const reported = await reportedStates(network, own).catch(() => 'unknown')
  const votesDue = !!reported && (again || reported !== own.reported)
  if (!votesDue && !isUnread(newest)) return false
  const read = direct(network, key)
  const list = votesDue ? await readCommitted<Proposals>(read, PROPOSALS) : undefined
  let watch = await readJSON<Watch>(read, '/node/watch')
  const policy = isUnread(watch.anchor) ? await readCommitted<object>(read, JOIN_POLICY) : undefined
  if (policy) watch = await readJSON<Watch>(read, '/node/watch')
  const { anchor, written } = watch
  const committed = seqnoOf(anchor.committed)
  const isCovered = committed >= Math.max(list?.seqno ?? 0, policy?.seqno ?? 0)
  const isOutdated = policy && Object.values(written.join_policy).some(seqno => seqno > policy.seqno)
  if (anchor.service_key !== key || !isCovered || isOutdated) throw new Error('A node lags behind.')
  await changeLearned(key, async now => {
    if (committed < seqnoOf(now.anchor?.committed)) return now
    const shown = policy && { joinPolicy: policy.body, tables: anchor.tables }
    return {
      ...now,
      anchor,
      at: Date.now(),
      baseline: shown ? await baselineAfter(key, { shown }) : now.baseline,
      votes: list ? now.votes?.flatMap(vote => stillOpen(vote, list, anchor)) : now.votes,
      reported,
    }
  })
  return true
}

// learnAccess reads who has access, if the digests say that this has changed. Whoever has lost it is removed.
// A node shows the users of a ledger only to a member, whose key must be unlocked.
export async function learnAccess(network: string, key: string, member?: Held): Promise<void> {
  const { anchor, baseline } = (await allSeen())[key] ?? {}
  const known = baseline?.access
  if (!anchor) return
  const isSame = (group: 'members' | 'users' | 'access') => known?.tables[group] === anchor.tables[group]
  if (known?.statement === anchor.statement && isSame('members') && isSame('users') && isSame('access')) return
  const node = direct(network, key, undefined, member)
  const read = readJSON<Watch & { holders?: object }>(node, '/node/watch?rows=access')
  const access = await read.catch(() => undefined) // the next visit asks again
  if (!access?.holders || access.anchor.service_key !== key) return
  await changeLearned(key, async now => ({ ...now, baseline: await baselineAfter(key, { access }) }))
}

// noteRoles is for an administrator who is also a member, whose approval of a restore must know what it has removed.
export async function noteRoles(key: string, id: string, after: string[], shown?: string[]): Promise<void> {
  if (!(await learned())[key]) return
  await changeLearned(key, async now => {
    const before = shown ?? now.baseline?.access?.holders?.ledger?.[id]?.roles ?? []
    return { ...now, baseline: await baselineAfter(key, { roles: { id, before, after } }) }
  })
}
