import './text'
import { app, beforeEach, expect, test } from 'synod:test'
import { ccf } from '@microsoft/ccf-app/global'
import { hex } from 'kit/app'
import { sha256, utf8 } from './bytes'
import type { EntryPage } from './formats/responses'
import { readCbor } from './formats/cbor'
import { readSign1, writeSign1 } from './formats/cose'
import * as fixtures from './testing/fixtures'
import { admit, newIssuer } from './testing/issuer'

let acme: ReturnType<typeof newIssuer>
beforeEach(() => {
  acme = newIssuer()
  admit(acme.did)
})

const post = (body: Uint8Array) => app.post('/entries', { body, headers: { accept: 'application/json' } })
const log = (query = ''): EntryPage => app.get(`/log?${query}`).json()
const indexes = (page: EntryPage) => page.entries.map(entry => entry.index)

function refuses(statement: Uint8Array, status: number, message: string): void {
  const before = log().total
  const response = post(statement)
  expect(response.text()).toMatch(message)
  expect(response.status).toBe(status)
  expect(log().total).toBe(before)
}

for (const [algorithm, statement] of Object.entries(fixtures.statements)) {
  test(`registers a statement that pyscitt has signed with ${algorithm}`, () => {
    refuses(statement, 403, 'have not admitted the issuer')
    admit(fixtures.issuer, { name: 'Müller & Söhne' })
    const response = app.post('/entries', { body: statement })
    const entry = app.get('/log/0').json()
    expect([response.status, response.headers.location]).toEqual([202, `/entries/${entry.txid}`])
    expect(app.post('/entries?api-version=2026-03-26', { body: statement }).status).toBe(303)
    expect([entry.issuerName, entry.subject, entry.contentType]).toEqual([
      'Müller & Söhne',
      'widget',
      'application/json',
    ])
    expect(entry.digest).toBe(hex(sha256(statement)))
  })
}

test('errors are CBOR for clients of SCITT', () => {
  const response = app.post('/entries', { body: newIssuer().sign('a') })
  expect(response.headers['content-type']).toBe('application/concise-problem-details+cbor')
  expect((readCbor(new Uint8Array(response.bytes), 'It') as Map<number, string>).get(-1)).toBe('PolicyFailed')
})

test('the rule limits subjects and content types, and everybody can read it', () => {
  admit(acme.did, { subjects: ['pkg:npm/@acme/*', 'site'], contentTypes: ['text/*'] })
  expect(post(acme.sign('pkg:npm/@acme/widget')).status).toBe(201)
  expect(post(acme.sign('site')).status).toBe(201)
  for (const subject of ['pkg:npm/@acme-evil/widget', 'site2', 'Site']) refuses(acme.sign(subject), 403, 'the subject')
  for (const type of ['image/png', undefined]) refuses(acme.sign('site', 'x', [[3, type]]), 403, 'the content type')
  const [rule] = app.get('/rules').json().issuers
  expect([rule.issuer, rule.subjects, rule.vote]).toEqual([
    acme.did,
    ['pkg:npm/@acme/*', 'site'],
    log().entries[0].vote,
  ])
})

test('only the key of the issuer can sign in its name', () => {
  const genuine = readSign1(acme.sign('a'), 'It')
  refuses(writeSign1({ ...genuine, payload: utf8('other') }), 400, 'signature is wrong')
  refuses(newIssuer().sign('a', 'hello', [[15, genuine.header.get(15)]]), 400, 'signature is wrong')
  refuses(writeSign1({ ...genuine, signature: new Uint8Array(64) }), 400, 'signature is wrong')
  refuses(writeSign1({ ...genuine, signature: new Uint8Array() }), 400, 'signature of 64 bytes')
  refuses(acme.sign('a', 'x', [[1, -35]]), 400, 'ES384 needs a key on P-384')
  refuses(acme.sign('a', 'x', [[1, -37]]), 400, 'PS256 needs an RSA key')
  for (const algorithm of [5, 'none', undefined]) refuses(acme.sign('a', 'x', [[1, algorithm]]), 400, 'must be one of')
})

test('says what is wrong with a statement', () => {
  refuses(new Uint8Array(), 400, 'not a COSE_Sign1')
  refuses(utf8('{"a": 1}'), 400, 'not a COSE_Sign1')
  refuses(writeSign1({ ...readSign1(acme.sign('a'), 'It'), payload: null }), 400, 'detached')
  refuses(acme.sign('a', 'x', [[15, undefined]]), 400, '--uses-cwt')
  refuses(acme.sign('a', 'x', [[2, [99]]]), 400, 'crit')
  for (const subject of [null, '', 7]) refuses(acme.sign(subject), 400, '--feed')
  for (const subject of ['a\nb', '\u001b[2J', 'a\u202egpj.exe']) refuses(acme.sign(subject), 400, 'control character')
})

test('no cut or changed statement is registered, and none causes an exception', () => {
  const whole = acme.sign('a')
  for (let at = 0; at < whole.length; at += 11) {
    expect(post(whole.slice(0, at)).status).toBe(400)
    expect([400, 403]).toContain(post(whole.map((byte, i) => (i === at ? byte ^ 0x81 : byte))).status)
  }
})

test('keeps the limits of the header', () => {
  expect(post(acme.sign('s'.repeat(512))).status).toBe(201)
  refuses(acme.sign('s'.repeat(513)), 400, 'the maximum is 512')
  refuses(acme.sign('a', 'x', [[99, 'x'.repeat(16_384)]]), 400, 'the maximum is 16384')
  refuses(acme.sign('a', 'x', [[33, Array(9).fill(new Uint8Array(1))]]), 400, 'the maximum is 8')
})

test('a statement that comes again keeps its entry', () => {
  const statement = acme.sign('a')
  const first = post(statement)
  post(acme.sign('a', 'newer'))
  for (const again of [statement, writeSign1(readSign1(statement, 'It'), new Map([['note', 'unsigned']]))]) {
    const response = post(again)
    expect([response.status, response.json(), response.headers.location]).toEqual([
      200,
      { index: 0 },
      first.headers.location,
    ])
  }
  refuses(acme.sign('a'), 409, 'with another signature')
})

test('pages do not move when entries arrive, and subjects are exact', () => {
  const odd = 'pkg:a/b?x=1&y=2 + ü%'
  for (let i = 0; i < 7; i++) post(acme.sign(i % 2 ? odd : 'plain', `${i}`))
  const first = log('limit=3')
  post(acme.sign('late'))
  const second = log(`limit=3&before=${first.next}`)
  const last = log(`limit=3&before=${second.next}`)
  expect([first, second, last].map(indexes)).toEqual([[6, 5, 4], [3, 2, 1], [0]])
  expect(last.next).toBeUndefined()
  const found = log(`limit=2&subject=${encodeURIComponent(odd)}`)
  expect([found.total, indexes(found)]).toEqual([3, [5, 3]])
  expect(indexes(log(`before=${found.next}&subject=${encodeURIComponent(odd)}`))).toEqual([1])
  expect(log('subject=pla').total).toBe(0)
})

test('lists IDs by sequence numbers, in pages', () => {
  // Rows without statements: signing 103 times would only make the test slow.
  for (let index = 0; index < 103; index++) {
    ccf.kv['public:registry.entries'].set(ccf.jsonCompatibleToBuf(index), ccf.jsonCompatibleToBuf({}))
    app.get('/log/0') // ends the transaction
  }
  const ids = (path: string) => app.get(path).json()
  const first = ids('/entries/txIds')
  const rest = ids(first.nextLink)
  expect([first.transactionIds.length, rest.transactionIds.length, rest.nextLink]).toEqual([100, 3, undefined])
  expect(rest.transactionIds[0]).toBe(app.get('/log/100').json().txid)
  const seqno = (index: number) => first.transactionIds[index].split('.')[1]
  expect(ids(`/entries/txIds?from=${seqno(4)}&to=${seqno(6)}`).transactionIds).toEqual(first.transactionIds.slice(4, 7))
  expect(ids('/entries/txIds?from=999999').transactionIds).toEqual([])
})

test('there is one checkpoint for each size', () => {
  const location = () => app.post('/checkpoints').headers.location
  expect([location(), location()]).toEqual(['/app/checkpoints/0', '/app/checkpoints/0'])
  post(acme.sign('a'))
  expect(location()).toBe('/app/checkpoints/1')
  expect(ccf.kv['public:registry.checkpoints'].size).toBe(2)
})

test('an empty register says that it has nothing to prove', () => {
  const response = app.get('/proofs/inclusion?index=0&size=1')
  expect(response.status).toBe(400)
  expect(response.text()).toMatch('The register is empty')
})

test('refuses numbers outside the register', () => {
  post(acme.sign('a'))
  for (const [path, status] of Object.entries({
    '/log?limit=101': 400,
    '/log?before=-1': 400,
    '/log?subject=%zz': 400,
    '/log/1': 404,
    '/entries/2': 400,
    '/checkpoints/1': 404,
    '/proofs/inclusion?index=0': 400,
    '/proofs/inclusion?index=1&size=1': 400,
    '/proofs/inclusion?index=0&size=2': 400,
    '/proofs/consistency?from=1&to=0': 400,
    '/proofs/consistency?from=1&to=1e0': 400,
  })) {
    expect([path, app.get(path).status]).toEqual([path, status])
  }
})
