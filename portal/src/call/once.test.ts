// The portal's calls against the TypeScript client's mock of a node, which signs roots and receipts.
import { request } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { beforeEach, expect, test, vi } from 'vitest'
import { failure, inTurn, service, start, withHeaders } from '../../../clients/typescript/test/mock.mjs'
import { Problem } from '../api/http'
import { utf8 } from '../crypto/bytes'
import { call, type CallResponse } from './call'
import { askBeforeUnload, callOnce } from './once'
import type { Call } from './openapi'

vi.mock('./call', async original => ({ ...(await original<object>()), call: vi.fn() }))
vi.mock('../crypto/pin', () => ({ ownPin: async () => ({ certificate: service.cert }) }))

let node: Awaited<ReturnType<typeof start>>
let network: string

const tunnel = (_: unknown, c: Call) =>
  new Promise<CallResponse>((done, failed) => {
    const options = { method: c.method, headers: Object.fromEntries(c.headers), ca: service.cert, agent: false }
    const sending = request(node.url + c.target, options, async r =>
      done({ status: r.statusCode!, headers: r.headers as Record<string, string>, body: await buffer(r), cut: false }),
    )
    sending.on('error', failed).end(c.body)
  })

beforeEach(async ({ onTestFinished }) => {
  node = await start({ after: onTestFinished })
  network = crypto.randomUUID()
  vi.mocked(call).mockImplementation(tunnel)
})

const write = () =>
  callOnce({ name: network, status: {} }, { method: 'POST', target: '/app/write', headers: [], body: utf8('pay') })
const sent = (header: string) => node.sent('/app/write').map((r: CallResponse) => r.headers[header])
const lost = (_: unknown, truth: () => unknown) => void truth()

function asksBeforeUnload() {
  const event = new Event('beforeunload', { cancelable: true })
  askBeforeUnload(event)
  return event.defaultPrevented
}

test('each attempt, also the first, names a seqno from before the first', async () => {
  node.lies['/app/write'] = inTurn(lost, lost)
  expect((await write()).receipt?.format).toBe('cose')
  expect(sent('x-synod-retry')).toEqual(['5', '5', '5'])
  expect(node.ledger.keys.size).toBe(1)
})

test.each([
  ['a refused retry', () => failure(401, 'InvalidAuthenticationInfo')],
  ['a forgotten key', () => failure(410, 'IdempotencyKeyExpired')],
  ['the receipt of another transaction', withHeaders({ 'x-ms-ccf-transaction-id': '2.1' })],
  ['a refused tunnel', () => void vi.mocked(call).mockRejectedValueOnce(new Problem(403, 'Forbidden', 'No.'))],
])('after %s, the same request is a retry until it has an outcome', async (_, second) => {
  node.lies['/app/write'] = inTurn(lost, second)
  await expect(write()).rejects.toThrow('The outcome is not known')
  expect(asksBeforeUnload()).toBe(true)
  await write()
  expect(asksBeforeUnload()).toBe(false)
  expect(sent('x-synod-retry')).toEqual(['5', '5', '5'])
  expect(node.ledger.keys.size).toBe(1)
  await write()
  expect(node.ledger.keys.size).toBe(2)
})

test('a request that is sent again while it runs writes once', async () => {
  node.lies['/app/write'] = inTurn(async (_: unknown, truth: () => unknown) => {
    await write()
    return truth()
  })
  await write()
  expect(node.ledger.keys.size).toBe(1)
})

// overlap sends a request twice. The second call waits at a path until the first, whose form is gone, has ended.
async function overlap(path: string, respond: (truth: () => unknown) => unknown) {
  let second: Promise<unknown> | undefined
  node.lies['/app/write'] = inTurn(async (_: unknown, truth: () => unknown) => {
    await new Promise<void>(arrived => {
      node.lies[path] = inTurn(async (_: unknown, secondTruth: () => unknown) => {
        arrived()
        await first
        return respond(secondTruth)
      })
      second = write()
    })
    return truth()
  })
  const first = write()
  await first
  return second
}

test('a retry keeps its key if the first call ends while it connects', async () => {
  await overlap('/node/root', truth => truth())
  expect(node.ledger.keys.size).toBe(1)
})

test('the end of an earlier call does not settle a retry whose outcome is unknown', async () => {
  await expect(overlap('/app/write', () => failure(401, 'InvalidAuthenticationInfo'))).rejects.toThrow('at most once')
  await write()
  expect(node.ledger.keys.size).toBe(1)
})

test('the refusal of a first attempt is a response', async () => {
  node.lies['/app/write'] = () => failure(401, 'InvalidAuthenticationInfo')
  expect([(await write()).status, (await write()).status]).toEqual([401, 401])
})

test('an old node gets reads, and writes only after its upgrade', async () => {
  const running = (version: string) => () => ({ body: { ccf_version: version } })
  node.lies['/node/version'] = inTurn(running('synod-0.5.0'), running('synod-0.6.0'))
  const asked = asksBeforeUnload()
  await expect(write()).rejects.toThrow(/^the node runs "synod-0.5.0".* upgrade the service to 0.6.0 first/)
  expect(asksBeforeUnload()).toBe(asked)
  const read = { method: 'GET', target: '/app/read', headers: [], body: utf8('') }
  expect((await callOnce({ name: network, status: {} }, read)).status).toBe(200)
  expect(node.sent('/app/write')).toEqual([])
  await write()
  await write()
  expect(node.ledger.keys.size).toBe(2)
  expect(node.sent('/node/version').length).toBe(2)
})

test('a node without signed roots gets no write', async () => {
  node.lies['/node/root'] = () => failure(404, 'ResourceNotFound')
  await expect(write()).rejects.toThrow('its release of Synod is too old')
  expect(node.sent('/app/write')).toEqual([])
})
