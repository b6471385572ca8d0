// Plays the table of recoveries in the portal's own code. internal/managed/portal/verifier/table_test.go serves the
// nodes, runs this file, and judges the results.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { unbase64 } from '../../crypto/bytes'
import * as db from '../../crypto/db'
import { hold } from '../../crypto/keys'
import { replaced } from '../../crypto/pin'
import { stubBrowser, type Database } from '../../crypto/testdata/browser'
import { submitShare } from '../../intents'
import { keepAnchor, signFor, toSign } from '../../signing/message'
import type { Finding } from '../../verify/verifier'
import { carryOn, setApproval, signNothingMore } from '../approval'
import { review } from '../change'
import { followTo, refresh } from '../file'
import { noteLastState } from '../known'
import { saveVote } from '../seen'
import { encrypt, knownByHand, type Ready } from '../share'
import type { Consent } from '../tasks'

interface Node {
  url: string
  key: string
  certificate: string
  withholds: boolean // the join policy
}

interface Visit {
  node: Node
  acts: boolean
  votesFor: string // the text of a proposal
}

interface Story {
  policy?: string
  first: Node
  visits: Visit[]
  approval: Node
  step: Node
  consent: Node
}

const HOUR = 3_600_000
const file = process.env.SYNOD_STORIES!
const { stories, member, proposalId } = JSON.parse(readFileSync(file, 'utf8'))
const secrets = { pkcs8: unbase64(member.pkcs8), encPkcs8: unbase64(member.encPkcs8) }
const key = await hold({ ...member, ...secrets }, 'bank', 'member', false)
const database: Database = { name: '', version: 0, stores: {} }
stubBrowser(database)
vi.stubGlobal('localStorage', { getItem: () => null })

let shown: Node
const realFetch = fetch
vi.stubGlobal('fetch', (path: string, init: RequestInit) =>
  realFetch(path.replace(/^\/portal\/v1\/networks\/bank\/node\/\w+/, shown.url), init),
)
vi.mock('../../verify/verifier', () => import('../../crypto/testdata/browser'))
vi.mock('../../call/call', () => ({
  call: async (_: unknown, { target }: { target: string }) => {
    const r = await realFetch(shown.url + target)
    return { status: r.status, body: new Uint8Array(await r.arrayBuffer()), headers: Object.fromEntries(r.headers) }
  },
}))

const pinned = async () => (await db.pin('bank'))!
const textOf = (...lists: (Finding[] | null | undefined)[]) => lists.flatMap(l => l?.map(f => f.text) ?? []).join('\n')

// open does what each page of a network does. An hour has passed, so that it asks the node again.
async function open({ node, acts, votesFor }: Visit): Promise<void> {
  shown = node
  vi.setSystemTime(Date.now() + HOUR)
  if ((await pinned()).key !== node.key) expect((await followTo('bank', node.key))?.refusal).toBeUndefined()
  expect((await refresh('bank', true)).refusal).toBeUndefined()
  if (votesFor) await saveVote('bank', node.key, proposalId, votesFor)
  if (acts) await keepAnchor('bank')
  await noteLastState('bank').catch(e => {
    if (!node.withholds) throw e
  })
}

// approve accepts no doubt. The page would not let the member do that, but doubts can also arise after an approval.
async function approve({ approval, policy }: Story): Promise<string> {
  shown = approval
  const reviewed = await review(await pinned(), approval.certificate, policy)
  if (!reviewed) return 'no recovery leads from the key that is pinned'
  if (reviewed.refusal) return reviewed.refusal.text
  if (!reviewed.proof) return textOf(reviewed.doubts) || 'no host that you trust has signed its new key'
  await setApproval('bank', key.memberId, { ...reviewed, consent: {} })
  await carryOn('bank', approval.key)
  await signNothingMore('bank', key.memberId, approval.key) // so that the single step is the member's first
  return reviewed.readmits?.text ?? textOf(reviewed.doubts, reviewed.notices)
}

async function send({ share, pin }: Ready): Promise<void> {
  if ('sealed' in share) await signFor(pin, key, toSign('recovery_share', submitShare('', key.memberId, share.sealed)))
}

// takeStep fills in the dialog only if the first attempt is refused. It then answers the doubts, at another node.
async function takeStep({ first, step, consent, policy }: Story): Promise<string> {
  shown = step
  await db.putPin({ ...(await replaced(await pinned(), step.key, step.certificate)), how: 'by you' })
  const check = async (consent: Consent) =>
    encrypt('bank', key, { policy, known: await knownByHand(await pinned(), first.key), consent })
  let ready = await encrypt('bank', key)
  if ('verdict' in ready.share && ready.share.verdict.refusal) ready = await check({})
  await send(ready)
  if ('sealed' in ready.share) return textOf(ready.share.notices)
  const { id, lost, refusal, doubts, notices } = ready.share.verdict
  shown = consent
  if (!refusal) await send(await check({ verdict: id, loss: lost, replace_original: true }))
  return refusal?.text ?? textOf(doubts, notices)
}

async function play(story: Story): Promise<object> {
  const { first, visits } = story
  vi.useRealTimers()
  await db.putPin({ network: 'bank', key: first.key, certificate: first.certificate, how: 'by you', at: Date.now() })
  await open({ node: first, acts: false, votesFor: '' }) // without a key, which saves no anchor
  database.stores.keys!.rows = [{ key: key.memberId, value: key }]
  for (const visit of visits) await open(visit)
  const moved = (await pinned()).key !== first.key
  return { moved, approval: await approve(story), step: await takeStep(story) }
}

test('each story is played', async () => {
  const results = []
  for (const story of stories) {
    for (const store of Object.values(database.stores)) store.rows = []
    results.push(await play(story).catch(e => ({ error: e.stack })))
  }
  expect(results).not.toHaveLength(0)
  writeFileSync(`${file}.results`, JSON.stringify(results))
})
