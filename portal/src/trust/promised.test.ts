// A browser's database of a release leads to the same decisions: ../crypto/testdata/release-*/README.md.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { decrypts } from '../crypto/keys'
import { replaced } from '../crypto/pin'
import { decode, stubBrowser, withoutKeepers, type Responses } from '../crypto/testdata/browser'
import { isLocked, lockNow, privateKeys } from '../crypto/unlocked'
import { unlock } from '../lock/keyring'
import { consentFor } from '../signing/activate'
import type { RecoveryVerdict } from '../verify/verifier'
import { approvalsOf, consentOf } from './approval'
import { charterOf } from './charter'
import { followTo, refresh } from './file'
import { knownOf } from './known'
import type { Reader } from './node'
import { allSeen } from './seen'
import { signSuccession } from './sign'
import { run } from './tasks'

interface RecordedNode {
  key: string
  certificate: string
  responses: Responses
}

const stored = (version: string, name: string): string =>
  readFileSync(join(__dirname, `../crypto/testdata/release-${version}`, name), 'utf8')
const passphrase = 'correct horse battery staple'
const database = decode(stored('0.4.0', 'database.json'))
let nodes: Record<'honest' | 'opened' | 'rollback' | 'fork', RecordedNode> & { time: number }
let node: RecordedNode

const read: Reader = async path => {
  const response = withoutKeepers(node.responses)[path]
  if (!response) throw new Error(`no response to ${path} is recorded`)
  return { status: response.status, body: unbase64(response.body) }
}

vi.mock('../verify/verifier', () => import('../crypto/testdata/browser'))
vi.mock('./node', async original => ({
  ...(await original<object>()),
  direct: () => read,
  relayed: () => read,
  isOpen: () => true,
}))
vi.mock('../api/portal', async original => ({ ...(await original<object>()), members: () => [] }))
stubBrowser(database)

function load(version: string): void {
  nodes = JSON.parse(stored(version, 'nodes.json'))
  vi.setSystemTime(nodes.time)
  database.stores = decode(stored(version, 'database.json')).stores
  lockNow()
}

async function review(recovery: RecordedNode): Promise<RecoveryVerdict> {
  node = recovery
  const pin = (await db.pin('bank'))!
  // The review of 0.4.0 did not read the proposals.
  node.responses['/gov/members/proposals?api-version=2024-07-01'] ??= { status: 200, body: btoa('{"value":[]}') }
  const input = { service: node.certificate, known: await knownOf(pin), policy: pin.trustFile!.file }
  return (await run('review', input, read)) as RecoveryVerdict
}

// followAfter has the browser see a transaction that is newer than its trust file's root, 4.42.
async function followAfter(committed: string, responses: Responses = nodes.honest.responses) {
  node = { ...nodes.opened, responses: { ...responses, ...nodes.opened.responses } }
  const pin = (await db.pin('bank'))!
  await db.putPin({ ...pin, anchor: { ...pin.anchor!, committed } })
  return followTo('bank', node.key)
}

describe.each(['0.4.0', '0.5.0', '0.6.0'])('the database of %s', version => {
  beforeEach(() => load(version))

  test('the passphrase unlocks the member, and the user who has its key', async () => {
    const [alice] = await db.keys()
    const [user] = (await db.draft<(typeof alice)[]>(db.usersAt('bank')))!
    await expect(unlock(alice, { passphrase: 'another passphrase' })).rejects.toThrow()
    expect([alice, user].map(isLocked)).toEqual([true, true])
    await unlock(alice, { passphrase })
    expect([alice, user].map(isLocked)).toEqual([false, false])
    expect(await decrypts(privateKeys(alice).decrypter!, alice.encryptionKey!)).toBe(true)
  })

  test('the pin knows the host, and notices a rollback', async () => {
    const honest = await review(nodes.honest)
    expect([honest.proof, honest.refusal, honest.lost]).toEqual(['host', undefined, undefined])
    expect((await review(nodes.rollback)).lost).toBeGreaterThan(0)
  })

  test('the trust file follows a signed recovery', async () => {
    node = nodes.opened
    await followTo('bank', node.key)
    expect(await db.pin('bank')).toMatchObject({ key: node.key, succeeded: true, how: 'by you' })
  })

  test('a signed recovery that keeps the newest anchor is followed', async () => {
    await followAfter((await review(nodes.honest)).recovery.previous.last)
    expect((await db.pin('bank'))!.key).toBe(node.key)
  })

  test('a signed recovery that lacks the newest anchor is followed only with consent', async () => {
    expect((await followAfter('4.99'))?.refusal?.reason).toBe('floor')
    expect((await db.pin('bank'))!.key).not.toBe(node.key)
    await followTo('bank', node.key, true)
    expect((await db.pin('bank'))!.key).toBe(node.key)
  })

  test('the managed service cannot hide that loss', async () => {
    const withheld = { '/node/founding?earlier=true': { status: 404, body: '' } }
    await expect(followAfter('4.99', withheld)).rejects.toThrow('Nothing shows what the recovery has kept')
  })

  test('only an approval ends the demand for the lost service’s root', async () => {
    node = nodes.opened
    const next = await replaced((await db.pin('bank'))!, node.key, node.certificate)
    const trustFile = { ...next.trustFile!, seen: JSON.parse(atob(nodes.fork.responses['/node/watch'].body)).root }
    await db.putPin({ ...next, trustFile })
    const [from, to] = version === '0.6.0' ? [37, 63] : [38, 62]
    await expect(refresh('bank', false)).rejects.toThrow(`/node/consistency?from=${from}&to=${to}`) // no such proof
    await db.putPin({ ...next, trustFile, approved: true })
    await refresh('bank', false)
    expect((await db.pin('bank'))!.trustFile).toMatchObject({ key: node.key, seen: { transaction_id: `6.${to}` } })
  })

  test('the record refuses to sign a fork, also under a new pin', async () => {
    node = nodes.fork
    const [alice] = await db.keys()
    await unlock(alice, { passphrase })
    const previous = (await db.pin('bank'))!.before![0].key
    await db.putPin({ network: 'bank', key: node.key, certificate: node.certificate, how: 'by you', at: Date.now() })
    const signed = signSuccession('bank', node.key, alice, { previous })
    await expect(signed).rejects.toThrow('whose succession you have signed')
  })

  test('the approval holds only for its recovery', async () => {
    const [alice] = await db.keys()
    expect(Object.keys(await approvalsOf('bank', nodes.honest.key))).toEqual([alice.memberId])
    expect(await approvalsOf('bank', nodes.rollback.key)).toEqual({})
  })

  test('the signatures, the charter and the consent to an activation are found', async () => {
    const [{ memberId, certificate }] = await db.keys()
    expect((await db.signatures())[0]).toMatchObject({ network: 'bank', memberId })
    expect(JSON.parse(atob((await charterOf('club'))!))).toMatchObject({ members: [{ certificate }] })
    await db.putPin({ network: 'club', key: 'ab'.repeat(32), certificate, how: 'made here', at: Date.now() })
    expect((await consentFor('club')).memberIds).toEqual([memberId])
  })
})

test.each(['0.5.0', '0.6.0'])('the trusted state of %s has the earlier key and the undecided vote', async version => {
  load(version)
  const pin = (await db.pin('bank'))!
  await db.putPin({ ...pin, before: [] })
  const seen = await allSeen()
  expect(seen[pin.before![0].key].replaced_by).toBe(pin.key)
  expect(seen[pin.key].votes).toMatchObject([{ proposal: '7'.repeat(64), actions: ['remove_user'] }])
})

test.each(['0.5.0', '0.6.0'])('the consent of %s still names the verdict', async version => {
  load(version)
  const [approved] = Object.values(await approvalsOf('bank', nodes.honest.key))
  expect(consentOf(approved).verdict).toBe((await review(nodes.honest)).id)
})
