import { afterEach, expect, test, vi } from 'vitest'
import type { CallResponse } from '../../call/call'
import type { Call } from '../../call/openapi'
import { utf8 } from '../../crypto/bytes'
import { Ledger, faultOf, firstLink } from './ledger'

const draft = { collectionId: 'a', contents: 'text', tags: [] }
const entry = { ...draft, transactionId: '2.9' }
const { signal } = new AbortController()
const ok = (body: unknown, headers = {}) => ({ status: 200, headers, body: utf8(JSON.stringify(body)), cut: false })
const wrote = (status: string) => ok({}, { 'x-synod-status': status, 'x-ms-ccf-transaction-id': '2.9' })

function scripted(...responses: CallResponse[]) {
  const calls: Call[] = []
  const ledger = new Ledger(crypto.randomUUID(), async c => {
    if (c.target === '/app/commit') return ok({ transaction_id: `2.${7 + calls.length}` })
    calls.push(c)
    return responses.shift()!
  })
  return { ledger, calls }
}

afterEach(() => vi.useRealTimers())

test('a list goes on past empty, loading and oversized pages', async () => {
  vi.useFakeTimers()
  const { ledger, calls } = scripted(
    ok({ entries: [], state: 'Ready', nextLink: '/b?maxpagesize=25&x=1' }),
    ok({ entries: [], state: 'Loading', nextLink: '/c?x=2' }),
    { ...ok({}), cut: true },
    ok({ entries: [entry], state: 'Ready' }),
  )
  const loading = vi.fn()
  const page = ledger.page(firstLink({ collection: 'a&b +', tag: '' }), signal, loading)
  await vi.runAllTimersAsync()
  expect((await page).entries).toEqual([entry])
  expect(loading).toHaveBeenCalledOnce()
  expect(calls.map(c => c.target)).toEqual([
    expect.stringContaining('&order=desc&collectionId=a%26b%20%2B&maxpagesize=25'),
    '/b?x=1&maxpagesize=25',
    '/c?x=2&maxpagesize=25',
    '/c?x=2&maxpagesize=1',
  ])
})

test('the same draft is a retry until it is committed, and then a new entry', async () => {
  const { ledger, calls } = scripted(wrote('Pending'), wrote('Committed'), wrote('Committed'))
  await expect(ledger.append(draft)).rejects.toThrow('not committed yet')
  expect(await ledger.append(draft)).toEqual(entry)
  await ledger.append(draft)
  const sent = (name: string) => calls.map(c => new Map(c.headers).get(name))
  expect(sent('idempotency-key').map((key, _, all) => all.indexOf(key))).toEqual([0, 0, 2])
  expect(sent('x-synod-retry')).toEqual([undefined, '7', undefined])
})

test('a link cannot make the key call another path', async () => {
  await expect(scripted().ledger.proof('../users', signal)).rejects.toThrow('Not a transaction ID')
})

test('a valid receipt proves only its own entry', () => {
  const valid = { verified: true, kind: 'JSON', is_signature: false, steps: [], entry }
  expect(faultOf(valid, entry)).toBe('')
  for (const field of ['contents', 'collectionId', 'transactionId'])
    expect(faultOf(valid, { ...entry, [field]: 'other' })).toMatch('another entry')
  expect(faultOf({ ...valid, entry: undefined }, entry)).toMatch('no entry')
  expect(faultOf({ ...valid, verified: false }, entry)).not.toBe('')
})
