// No option is dropped in silence.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { connect, verifyCoseReceipt, verifyFork, verifyJsonReceipt, verifyRoot } from 'synod-client'
import { connectToOrigin, verifyByKey } from 'synod-client/page'
import { checkOptions } from '../dist/options.js'
import { service, start } from './mock.mjs'

const settings = { serviceCertificate: service.cert, timeout: 60_000 }

async function open(t) {
  const mock = await start(t)
  const client = await connect(mock.url, settings)
  t.after(() => client.close())
  mock.requests.length = 0
  return { mock, client }
}

test('each function refuses an unknown option by its name, and sends nothing', async t => {
  const { mock, client } = await open(t)
  for (const use of [
    o => connect(mock.url, o),
    o => connectToOrigin(o),
    o => client.call({ path: '/app/write', ...o }),
    o => client.write('/app/write', 'a', o),
    o => client.read('/app/read', o),
    o => client.follow('/app/feed', o).next(),
    o => client.sync(o),
    o => client.receipt('2.1', o),
    o => verifyByKey('', undefined, o),
    ...[verifyCoseReceipt, verifyJsonReceipt, verifyRoot, verifyFork].map(verify => o => verify('', o)),
  ]) {
    await assert.rejects(use({ claim: 'a' }), { name: 'TypeError', message: /unknown option claim / })
  }
  const misplaced = [{ method: 'PUT' }, { token: 'a' }, { coseHeaders: { a: 1 } }, new AbortController().signal, 5]
  for (const options of [...misplaced, { claims: { a: 1 } }, { claimsDigest: new Uint8Array(32) }]) {
    await assert.rejects(client.write('/app/write', 'a', options), TypeError)
  }
  assert.deepEqual(mock.requests, [])
})

test('each option of the types is accepted', () => {
  const snapshot = new URL('../../../internal/repocheck/testdata/interfaces/typescript.txt', import.meta.url)
  const options = [...readFileSync(snapshot, 'utf8').matchAll(/^(?:Service\.)?(\w+) option: (\w+)/gm)]
  assert.notEqual(options.length, 0)
  for (const [, of, name] of options) checkOptions(of, { [name]: undefined })
})

test('related functions can share their options', async t => {
  const { client } = await open(t)
  const options = { claims: 'a', headers: { a: '1' }, idempotencyKey: 'k' }
  const { transactionId } = await client.write('/app/write', 'a', options)
  const { bytes } = await client.receipt(transactionId, options)
  const expected = { ...settings, transactionId, claims: 'a' }
  const { root } = await verifyCoseReceipt(bytes, expected)
  assert.deepEqual(await verifyRoot(root, expected), root)
})

test('a key among the headers is the key of the call', async t => {
  const { client } = await open(t)
  const write = () => client.write('/app/write', 'a', { headers: { 'Idempotency-Key': 'k' } })
  assert.deepEqual([(await write()).replayed, (await write()).replayed], [false, true])
})
