import { afterEach, expect, test, vi } from 'vitest'
import type { Outcome } from '../../call/once'
import type { Call } from '../../call/openapi'
import { utf8 } from '../../crypto/bytes'
import { Ledger, faultOf, firstLink } from './ledger'

const draft = { collectionId: 'a', contents: 'text', tags: [] }
const entry = { ...draft, transactionId: '2.9' }
const { signal } = new AbortController()
const ok = (body: unknown, headers = {}) => ({ status: 200, headers, body: utf8(JSON.stringify(body)), cut: false })

function scripted(...responses: Outcome[]) {
  const calls: Call[] = []
  const send = async (c: Call) => {
    calls.push(c)
    return responses.shift()!
  }
  return { ledger: new Ledger('one', send, send), calls }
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

test('an entry is appended if there is a receipt, whatever the status', async () => {
  const bare = ok({}, { 'x-ms-ccf-transaction-id': '2.9' })
  const { ledger } = scripted(bare, { ...bare, status: 409, receipt: { format: 'cose', bytes: utf8('') } })
  await expect(ledger.append(draft)).rejects.toThrow('no receipt')
  expect(await ledger.append(draft)).toEqual(entry)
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
