// What enters the trusted state, and what the Go review makes of it. The recoveries are those of promised.test.ts.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import type { Anchor } from '../crypto/anchor'
import { base64, utf8 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { refuseTwin, replaced } from '../crypto/pin'
import { Verifier, decode, stubBrowser, withoutKeepers } from '../crypto/testdata/browser'
import type { Withheld } from '../verify/verifier'
import { approvalsOf, consentOf } from './approval'
import { knownOf, noteLastState } from './known'
import { learn, learnAccess } from './learn'
import type { Reader } from './node'
import { allSeen, changeLearned, keysBefore, liftBan, saveVote } from './seen'
import { exportServiceFile, importServiceFile } from './service_file'
import type { Consent } from './tasks'

const stored = (name: string): string => readFileSync(join(__dirname, '../crypto/testdata/release-0.4.0', name), 'utf8')
const nodes = JSON.parse(stored('nodes.json'))
const database = decode(stored('database.json'))
stubBrowser(database)
const pin = (await db.pin('bank'))!
const id = '7'.repeat(64)
const honest = { txid: '4.50', status: 'Committed', written: 45, state: 'Open', anchor: {} as Partial<Anchor> }
let node = honest

const read = vi.fn<Reader>(async path => {
  const bodies: Record<string, unknown> = {
    '/node/tx': { status: node.status },
    '/node/watch': {
      anchor: { ...pin.anchor, committed: '4.60', ...node.anchor },
      written: { join_policy: { code: node.written } },
    },
    '/gov/service/members': { value: [] },
    '/gov/service/join-policy': { nodeJoinPolicy: node.txid, snp: { measurements: [node.txid] } },
    '/gov/members/proposals': { value: node.state ? [{ proposalId: id, proposalState: node.state }] : [] },
  }
  const body = utf8(JSON.stringify(bodies[path.split('?')[0]]))
  return { status: 200, body, headers: { 'x-ms-ccf-transaction-id': node.txid } }
})
const lie: Reader = async () => ({
  status: 200,
  body: utf8(JSON.stringify({ value: [{ proposalId: id, proposalState: 'Accepted' }] })),
})

vi.mock('../verify/verifier', () => import('../crypto/testdata/browser'))
vi.mock('./node', async original => ({ ...(await original<object>()), direct: () => read, relayed: () => lie }))

beforeEach(() => {
  database.stores = decode(stored('database.json')).stores
  read.mockClear()
})

const voteFor = (name: string) => saveVote('bank', pin.key, id, JSON.stringify({ actions: [{ name }] }))
const seen = async () => (await allSeen())[pin.key]

async function visit(shows: Partial<typeof honest>): Promise<void> {
  node = { ...honest, ...shows }
  await learn('bank', pin.key, true).catch(e => expect(e.message).toMatch(/lags behind|not committed/))
}

// No node's offer is recorded. So an accepted verdict ends at the last check, like a key that the server has put in.
const ACCEPTED = 'another key for shares than the node offers'

// A recovery drops the proposals that were open.
const undecided = {
  '/gov/members/proposals?api-version=2024-07-01': {
    status: 200,
    body: btoa(JSON.stringify({ value: [{ proposalId: id, proposalState: 'Dropped' }] })),
  },
}

async function seal(recovery: string, consent: Consent, offer = {}, mark = '\x01\x01\x01\x01'): Promise<Withheld> {
  const responses = withoutKeepers({ ...nodes[recovery].responses, ...undecided })
  const review = { known: await knownOf(pin), consent, responses }
  const options = { serviceCert: nodes[recovery].certificate, offer, review }
  return (await new Verifier().share(utf8('\x01'.repeat(40) + mark), options)) as Withheld
}

const doubts = ({ verdict }: Withheld) => verdict?.doubts?.map(d => d.kind)

test('an approval of 0.4.0 passes the review, but answers no new doubt', async () => {
  const [approved] = Object.values(await approvalsOf('bank', nodes.honest.key))
  await expect(seal('honest', consentOf(approved))).rejects.toThrow(ACCEPTED)
  await voteFor('remove_member')
  expect(doubts(await seal('honest', consentOf(approved)))).toEqual(['vote'])
})

test('the key in a virtual node’s statement needs the node’s signature', async () => {
  const [{ recovery }] = Object.values(await approvalsOf('bank', nodes.honest.key))
  await expect(seal('honest', {}, { key: Reflect.get(recovery, 'share_key') })).rejects.toThrow(/certificate|signed/)
})

test('a share needs the consent to this verdict, and to its loss', async () => {
  await voteFor('remove_member')
  const { id: verdict, lost: loss, seen_at } = (await seal('rollback', {})).verdict!
  const other = (await seal('honest', {})).verdict!.id
  expect(Date.parse(seen_at!)).toBe(pin.lastState!.at)
  for (const consent of [{ loss }, { verdict }, { verdict: other, loss }])
    expect(doubts(await seal('rollback', consent))).toEqual(expect.arrayContaining(['loss', 'vote']))
  await expect(seal('rollback', { verdict, loss })).rejects.toThrow(ACCEPTED)
})

test('the server cannot hide a vote behind another change', async () => {
  await voteFor('remove_member')
  await visit({ txid: '4.42', anchor: { committed: '4.42', tables: { ...pin.anchor!.tables, users: 'other' } } })
  const withheld = await seal('honest', {})
  expect(doubts(withheld)).toEqual(['vote'])
  expect(withheld.verdict?.notices?.map(n => n.kind)).toEqual(['tables'])
})

test('a harmless vote on virtual nodes costs no tunnel', async () => {
  await voteFor('trigger_snapshot')
  await visit({})
  expect(read).not.toHaveBeenCalled()
})

test.each([
  ['only the server calls it accepted', [{}], 1],
  ['it is accepted', [{ state: 'Accepted' }], 0],
  ['an election has undone the result', [{ state: 'Accepted', status: 'Invalid' }], 1],
  ['the anchor is older than the result', [{ state: 'Accepted', txid: '4.61' }], 1],
  ['nodes have removed it since', [{}, { state: '', txid: '4.55' }], 0],
  ['a node that lags lacks it', [{}, { state: '', txid: '4.49' }], 1],
  ['no node has shown it', [{ state: '' }], 1],
  ['a resume has dropped it', [{}, { state: 'Dropped', txid: '4.55', anchor: { statement: 'resume' } }], 1],
])('a vote stays until its result is committed: %s', async (_, visits, left) => {
  await voteFor('remove_member')
  for (const shows of visits) await visit(shows)
  expect((await seen()).votes).toHaveLength(left)
  if (!left) expect(doubts(await seal('honest', {}))).toEqual(['loss'])
})

async function hardwareAnchor(committed: string, digest: string): Promise<Anchor> {
  const anchor = { ...pin.anchor!, committed, hardware: true, tables: { ...pin.anchor!.tables, join_policy: digest } }
  await db.putPin({ ...pin, anchor })
  return anchor
}

test.each([{ status: 'Invalid' }, { written: 51 }, { txid: '4.61' }])('no join policy is kept with %j', async shows => {
  await visit({ ...shows, anchor: await hardwareAnchor('4.60', 'first') })
  expect((await seen()).baseline).toBeUndefined()
})

test('the join policy is read once for each digest, and an old one passes for no other', async () => {
  await visit({ anchor: await hardwareAnchor('4.60', 'first') })
  read.mockClear()
  await visit({})
  expect(read).not.toHaveBeenCalled()
  const anchor = await hardwareAnchor('4.70', 'second')
  const state = (txid: string, outdated: boolean) => ({
    baseline: { shown: { nodeJoinPolicy: txid }, allowed: { nodeJoinPolicy: '4.50' } },
    join_policy_outdated: outdated,
  })
  expect(await seen()).toMatchObject(state('4.50', true))
  await visit({ anchor, txid: '4.70' })
  expect(await seen()).toMatchObject(state('4.70', false))
  expect((await seal('honest', { loss: 100 })).verdict.refusal?.kind).toBe('needs_policy')
})

test('a share of hardware goes to no virtual node, whatever the browser has seen', async () => {
  expect((await seal('honest', {}, {}, 'SNP1')).verdict.refusal?.kind).toBe('needs_policy')
})

const next = 'cd'.repeat(32)

// followToHardware pins a successor, and visits it. Its node shows the join policy only for a state that is committed.
async function followToHardware(status: string): Promise<db.Pin> {
  const moved = { ...(await replaced(pin, next, pin.certificate)), trustFile: { ...pin.trustFile!, key: next } }
  await db.putPin(moved)
  database.stores.keys!.rows = [{ key: 'member', value: { network: 'bank', certificate: pin.certificate } }]
  node = { ...honest, status, anchor: { service_key: next, hardware: true } }
  await noteLastState('bank').catch(e => expect(e.message).toMatch(/not committed/))
  return moved
}

test('a join policy that the host withholds after a recovery is outdated', async () => {
  await followToHardware('Invalid')
  expect((await allSeen())[next]).toMatchObject({ baseline: undefined, join_policy_outdated: true })
})

test('a ban outlasts a new key and a later join policy, until the member lifts it', async () => {
  await visit({ anchor: await hardwareAnchor('4.60', 'first') })
  await visit({ anchor: await hardwareAnchor('4.70', 'second'), txid: '4.70' })
  await followToHardware('Committed') // which admits 4.50 again
  const bans = async () => Reflect.get((await allSeen())[next].baseline!, 'bans')
  expect(await bans()).toContainEqual({ kind: 'snp_measurement', value: '4.50' })
  await expect(liftBan('bank', 'other')).rejects.toThrow('no ban with the name')
  await liftBan('bank', '4.50')
  expect(await bans()).toContainEqual({ kind: 'snp_measurement', value: '4.50', turn: 1 })
})

test('a forgotten pin leaves the way from a replaced key to the bans of its successor', async () => {
  await followToHardware('Committed')
  await db.dropPin('bank')
  expect(await allSeen()).toMatchObject({ [pin.key]: { replaced_by: next }, [next]: { baseline: { shown: {} } } })
})

test('nothing is sent to a replaced key that the server shows under a new name', async () => {
  const moved = await followToHardware('Committed')
  await expect(refuseTwin({ ...pin, network: 'new' })).rejects.toThrow('the same identity')
  await expect(refuseTwin(moved)).resolves.toBeUndefined()
})

const importing = (text: string) => importServiceFile('bank', base64(utf8(text)))

async function exportWithABan(): Promise<string> {
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.parse('2030-01-01T00:00:00Z'))
  await visit({ anchor: await hardwareAnchor('4.60', 'first') })
  await visit({ anchor: await hardwareAnchor('4.70', 'second'), txid: '4.70' })
  await voteFor('remove_member')
  now.mockRestore()
  return exportServiceFile(pin.key)
}

// TestCommandLineImportsThePortalsFile of the Go code reads the snapshot.
test('a new browser gets the baseline and the votes from an exported file', async () => {
  const file = await exportWithABan()
  await expect(file).toMatchFileSnapshot('testdata/service_file.txt')
  const { anchor, baseline, votes } = await seen()
  database.stores = decode(stored('database.json')).stores
  await importing(file)
  expect(await seen()).toMatchObject({ anchor, baseline, votes, join_policy_outdated: false })
})

test('an import drops no ban, and lifts none', async () => {
  const banned = await exportWithABan()
  await changeLearned(pin.key, now => ({ ...now, before: keysBefore(pin) })) // as each visit of a member does
  await liftBan('bank', '4.50')
  const lifted = await exportServiceFile(pin.key)
  for (const file of [banned, lifted]) {
    await importing(file)
    expect(Reflect.get((await seen()).baseline!, 'bans')).toEqual([{ kind: 'snp_measurement', value: '4.50', turn: 2 }])
  }
})

test('an import keeps what only the command line knows', async () => {
  const removals = {
    at: '2030-01-01T00:00:00Z',
    removals: [{ action: { name: 'remove_user', args: { user_id: 'a' } } }],
  }
  await importing(JSON.stringify({ version: 2, service_key: pin.key, shown: [{ transaction_id: '4.900' }], removals }))
  expect(doubts(await seal('honest', {}))).toEqual(['loss'])
  expect(JSON.parse(await exportServiceFile(pin.key))).toMatchObject({ removals })
})

test('the file of another service is refused', async () => {
  await expect(importing(JSON.stringify({ version: 2, service_key: next }))).rejects.toThrow('another service')
  await expect(importing('{}')).rejects.toThrow('not a member')
})

test('a user who has gone stays removed until the member lifts that', async () => {
  const show = async (committed: string, users: string[]) => {
    const anchor = { ...pin.anchor, committed, tables: { ...pin.anchor!.tables, users: committed } }
    read.mockResolvedValueOnce({ status: 200, body: utf8(JSON.stringify({ anchor, holders: { members: {}, users } })) })
    await learnAccess('bank', pin.key)
  }
  await changeLearned(pin.key, now => ({ ...now, before: keysBefore(pin) }))
  await show('4.70', ['u'])
  await show('4.71', [])
  await show('4.72', ['u'])
  expect((await seen()).baseline).toMatchObject({ bans: [{ kind: 'user', value: 'u' }] })
  await liftBan('bank', 'user:u')
  expect((await seen()).baseline).toMatchObject({ bans: [{ kind: 'user', turn: 1 }] })
})
