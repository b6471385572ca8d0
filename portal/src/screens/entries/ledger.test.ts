import { afterEach, expect, test, vi } from 'vitest'
import type { Outcome } from '../../call/once'
import type { Call } from '../../call/openapi'
import { hex, sha256, text, utf8 } from '../../crypto/bytes'
import { encodePEM } from '../../crypto/pem'
import { keyFingerprint, parseCertificate, selfSigned } from '../../crypto/x509'
import { formats } from '../../ui/format'
import { ALL, Ledger, certificateIn, faultOf, firstLink, userIdOfCertificate, withoutMetadata } from './ledger'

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

afterEach(() => {
  vi.useRealTimers()
  formats.utc = false
})

test('a list goes on past empty, loading and oversized pages', async () => {
  vi.useFakeTimers()
  const { ledger, calls } = scripted(
    ok({ entries: [], state: 'Ready', nextLink: '/b?maxpagesize=25&x=1' }),
    ok({ entries: [], state: 'Loading', nextLink: '/c?x=2' }),
    { ...ok({}), cut: true },
    ok({ entries: [entry], state: 'Ready' }),
  )
  const loading = vi.fn()
  const page = ledger.page(firstLink({ ...ALL, collection: 'a&b +' }), signal, loading)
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

const recorded = { ...entry, tags: ['a', 'b'], time: '2026-05-01T12:00:00Z', writer: 'alice' }
const proving = (proved: typeof entry | typeof recorded) => ({
  verified: true,
  kind: 'JSON',
  is_signature: false,
  steps: [],
  entry: proved,
})

test('verified covers the writer, time and tags that the list shows', () => {
  const valid = proving(recorded)
  expect(faultOf(valid, recorded)).toBe('')
  expect(faultOf(valid, { ...entry, tags: ['b', 'a'] })).toBe('') // as it was typed
  expect(faultOf(valid, { ...recorded, writer: 'mallory' })).toMatch('another writer')
  expect(faultOf(valid, { ...recorded, time: '2026-05-01T12:00:01Z' })).toMatch('another time')
  for (const tags of [undefined, ['a'], ['a,b'], ['a', 'b', 'c']])
    expect(faultOf(valid, { ...recorded, tags })).toMatch('other tags')
})

test('a receipt without metadata verifies only an entry without writer and time', () => {
  const old = proving(entry)
  expect(faultOf(old, { ...entry, tags: ['unproved'] })).toBe('')
  expect(faultOf(old, { ...entry, writer: 'alice' })).toMatch('proves neither')
  expect(faultOf(old, { ...entry, time: recorded.time })).toMatch('proves neither')
})

test('the receipt is fetched with metadata, and can be saved without', async () => {
  const bare = { applicationClaims: [{ kind: 'LedgerEntry' }], receipt: {}, state: 'Ready' }
  const { ledger, calls } = scripted(ok({ ...bare, metadata: { writer: 'alice' } }))
  const proof = await ledger.proof('2.9', signal)
  expect(calls[0]!.target).toMatch(/&metadata=true$/)
  expect(JSON.parse(text(withoutMetadata(proof)))).toEqual(bare)
})

test('a filter has its times in the zone that the page shows', () => {
  const filter = { ...ALL, writer: 'a&b', since: '2026-05-01T12:00', until: 'never' }
  const sent = () => Object.fromEntries(new URLSearchParams(firstLink(filter)))
  expect(sent()).toMatchObject({ writer: 'a&b', since: new Date(2026, 4, 1, 12).toISOString(), until: 'never' })
  formats.utc = true
  expect(sent().since).toBe('2026-05-01T12:00:00.000Z')
})

const digest = { hex: 'ab', contents: '{"sha256":"ab"}' }

test('a node that ignores a search gives an error, not its other entries', async () => {
  const old = () => scripted(ok({ entries: [entry], state: 'Ready' })).ledger
  for (const name of ['writer', 'since', 'until'])
    await expect(old().page(firstLink({ ...ALL, [name]: 'x' }), signal, () => {})).rejects.toThrow('Upgrade')
  await expect(old().find(digest, '', signal)).rejects.toThrow('Upgrade')
})

test('a file has only the entries with exactly its digest', async () => {
  const own = { ...recorded, contents: digest.contents }
  const entries = [recorded, { ...recorded, contents: '{"hmacSha256":"ab"}' }, own]
  const { ledger } = scripted(ok({ entries, state: 'Ready' }))
  expect((await ledger.find(digest, '', signal)).entries).toEqual([own])
})

test('a user’s ID comes from one certificate, in PEM or DER', async () => {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-384' }, false, ['sign'])
  const der = await selfSigned(pair, 'bob', 1, new Date(0))
  const pem = encodePEM('CERTIFICATE', der)
  const idIn = (content: BlobPart) => certificateIn([new File([content], 'bob')]).then(userIdOfCertificate)
  for (const content of [der, `\ufeff${pem.replaceAll('\n', '\r\n')}`])
    expect((await idIn(content)).replaceAll(':', '')).toBe(hex(await sha256(der)).toUpperCase())
  await expect(idIn(pem + pem)).rejects.toThrow('2 certificates')
  await expect(idIn(encodePEM('PRIVATE KEY', der))).rejects.toThrow('private key')
})

test('a list and a search say up to where retention has deleted', async () => {
  const none = { entries: [], state: 'Ready' }
  const { ledger } = scripted(ok(none, { 'x-synod-horizon': '2.41' }), ok({ ...none, horizon: '2.41' }))
  expect((await ledger.find(digest, '', signal)).horizon).toBe('2.41')
  expect((await ledger.find(digest, '', signal)).horizon).toBeUndefined()
})

test('a removal names the user’s key, or removes nothing', async () => {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign'])
  const certificate = parseCertificate(await selfSigned(pair, 'bob', 1, new Date()))
  const id = await userIdOfCertificate(certificate)
  const key = ['x-synod-user-key', await keyFingerprint(certificate)]
  const { ledger, calls } = scripted(ok({}), ok({}), ok({}))
  await expect(ledger.removeUser(id, true, [])).rejects.toThrow('does not know this user’s key')
  await ledger.removeUser(id, true, [certificate])
  await ledger.setRole(id, 'Reader', [certificate])
  expect(calls.map(c => c.method)).toEqual(['GET', 'DELETE', 'PATCH'])
  for (const call of calls.slice(1)) expect(call.headers).toContainEqual(key)
  expect(calls[2]!.target).toContain('&notAfter=')
})
