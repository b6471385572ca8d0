// The client against a service that fails and lies. What all clients share is in e2e/clients/testdata/protocol.json.
import assert from 'node:assert/strict'
import { verify, X509Certificate } from 'node:crypto'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { open as openFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { decode, encode } from 'cborg'
import { connect, verifyCoseReceipt, verifyFork } from 'synod-client'
import { Session } from '../dist/session.js'
import { directory, failure, identity, inTurn, Ledger, node, service, sha256, start, withHeaders } from './mock.mjs'

const trust = { serviceCertificate: service.cert }
const stranger = identity('stranger')
const strangeNode = identity('strange-node', { issuer: stranger })
const stateFile = () => join(directory, `${crypto.randomUUID()}.json`)
const drop = (_, truth) => void truth()
const utf16 = text => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')

async function open(t, options, mock) {
  mock ??= await start(t)
  const client = await connect(mock.url, { ...trust, logger: { warn() {} }, ...options })
  t.after(() => client.close())
  return { mock, client }
}

/** Returns a signal, and a lie that fires it at the second request: the deadline without a clock. */
function untilRetry(lie) {
  const deadline = new AbortController()
  return [{ signal: deadline.signal }, inTurn(lie, () => deadline.abort())]
}

test('a write returns a verified receipt, and only the first needs a second request', async t => {
  const { mock, client } = await open(t)
  mock.requests.length = 0
  const result = await client.write('/app/write', 'hello', { claims: 'hello' })
  assert.deepEqual([result.json(), result.wrote, result.replayed], [{ writes: 1 }, true, false])
  assert.equal(result.receipt.claimsDigest, sha256('hello').toString('hex'))
  assert.equal((await verifyCoseReceipt(result.receipt.bytes, trust)).transactionId, result.transactionId)
  assert.equal(client.state.root.root, mock.ledger.root().root)
  assert.equal(client.fingerprint, service.fingerprint)
  await client.write('/app/write')
  assert.deepEqual(
    mock.requests.map(r => r.path),
    ['/node/version', '/app/write', '/app/write'],
  )
})

test('after a verified write, a changed receipt or proof is refused', async t => {
  const changes = { 'x-synod-cose-receipt': 'bad_signature', 'x-synod-consistency-proof': 'bad_proof' }
  for (const [name, kind] of Object.entries(changes)) {
    const { mock, client } = await open(t)
    await client.write('/app/write')
    const { root } = client.state
    mock.lies['/app/write'] = (_, truth) => {
      const reply = truth()
      const bytes = Buffer.from(reply.headers[name], 'base64')
      bytes[bytes.length - 1] ^= 1
      reply.headers[name] = bytes.toString('base64')
      return reply
    }
    await assert.rejects(client.write('/app/write'), { kind })
    assert.deepEqual(client.state.root, root)
  }
})

const running = version => () => ({ body: { ccf_version: version } })

test('an old node gets reads, and writes only after its upgrade', async t => {
  const { mock, client } = await open(t)
  const busy = () => failure(503, 'NodeBusy', { 'retry-after': '0' })
  mock.lies['/node/version'] = inTurn(drop, busy, running('synod-0.5.0'), running('synod-0.10.0'))
  const message = /"synod-0.5.0".* upgrade the service to 0.6.0 first/
  await assert.rejects(client.write('/app/write'), { name: 'ConnectionError', kind: 'unsupported', message })
  await client.read('/app/read')
  assert.equal(mock.sent('/app/write').length, 0)
  await Promise.all([client.write('/app/write'), client.write('/app/write')])
  assert.equal(mock.sent('/node/version').length, 4)
})

test('receipt and proof are fetched if the response lacks them', async t => {
  const { mock, client } = await open(t)
  mock.lies['/app/write'] = withHeaders({ 'x-synod-cose-receipt': undefined, 'x-synod-consistency-proof': undefined })
  mock.lies['/node/receipt/cose'] = inTurn(() => ({ status: 202 }), drop)
  const { receipt } = await client.write('/app/write')
  assert.equal((await client.receipt(receipt.transactionId)).claimsDigest, receipt.claimsDigest)
  assert.equal(mock.sent('/app/write').length, 1)
})

test('the state file and then its directory are synced', async t => {
  const state = stateFile()
  const { client } = await open(t, { state })
  const handle = await openFile(state)
  await handle.close()
  const synced = []
  t.mock.method(Object.getPrototypeOf(handle), 'sync', async function () {
    synced.push((await this.stat()).ino)
  })
  await client.write('/app/write')
  assert.deepEqual(synced, [statSync(state).ino, statSync(directory).ino])
})

test('concurrent writes end at the newest root', async t => {
  const { mock, client } = await open(t, { state: stateFile() })
  await Promise.all(Array.from({ length: 30 }, () => client.write('/app/write')))
  assert.equal(client.state.root.transaction_id, '2.65')
  assert.equal(mock.ledger.keys.size, 30)
})

/** Holds the requests for proofs until six writes have arrived, so that they share one. `serve` makes each response. */
async function writeTogether(t, serve, proofs = (_, truth) => truth()) {
  const { mock, client } = await open(t)
  const { accept } = Session.prototype
  let [served, arrived] = [0, 0]
  const all = new Promise(resolve => {
    t.mock.method(Session.prototype, 'accept', function (...values) {
      if (++arrived === 6) resolve()
      return accept.apply(this, values)
    })
  })
  const withoutProof = withHeaders({ 'x-synod-consistency-proof': undefined })
  mock.lies['/app/write'] = (request, truth) => withoutProof(request, () => serve(served++, truth, mock))
  mock.lies['/node/consistency'] = (request, truth) => all.then(() => proofs(request, truth))
  const results = await Promise.allSettled(Array.from({ length: 6 }, () => client.write('/app/write')))
  t.mock.restoreAll()
  const verified = results.flatMap(result => result.value ?? [])
  return { verified, errors: results.flatMap(result => result.reason ?? []), sent: mock.sent('/node/consistency') }
}

test('concurrent writes share a request for their proofs, if the node can', async t => {
  const honest = (_, truth) => truth()
  const { errors, sent } = await writeTogether(t, honest)
  assert.deepEqual([errors, sent.length], [[], 2])
  const asInRelease040 = (_, truth) => ({ body: { proof: truth().body.proof } })
  assert.deepEqual((await writeTogether(t, honest, asInRelease040)).errors, [])
})

test('a further proof that the node no longer has in memory is no false proof', async t => {
  const { mock, client } = await open(t)
  mock.lies['/app/write'] = withHeaders({ 'x-synod-consistency-proof': undefined })
  // A write is given up while it waits for its turn. Its root stays in the queue, and a sync makes it the known one.
  mock.lies['/node/consistency'] = inTurn(async (_, truth) => {
    const deadline = new AbortController()
    const { accept } = Session.prototype
    t.mock.method(Session.prototype, 'accept', function (...values) {
      deadline.abort()
      return accept.apply(this, values)
    })
    await assert.rejects(client.write('/app/write', '', { signal: deadline.signal }))
    t.mock.restoreAll()
    return truth()
  })
  await client.write('/app/write')
  await client.sync()
  mock.lies['/node/consistency'] = (_, truth) => ({ body: { ...truth().body, also: [[]] } })
  await client.write('/app/write')
  assert.equal(client.state.root.root, mock.ledger.root().root)
})

test('shared proofs hide no write on a branch', async t => {
  for (const odd of [0, 2, 4]) {
    const { verified, errors } = await writeTogether(t, (number, truth, mock) => {
      const before = mock.ledger.copy()
      const reply = truth()
      if (number === odd) mock.ledger = before
      return { ...reply, body: { onBranch: number === odd } }
    })
    assert.ok(new Set(verified.map(result => result.json().onBranch)).size < 2, 'writes of both branches are verified')
    assert.deepEqual([...new Set(errors.map(error => error.stage))], ['history'])
  }
})

test('the client moves to the next node, and follows redirects only within the service', async t => {
  const ledger = new Ledger()
  const [a, b, c] = await Promise.all([node, node, node].map(tls => start(t, { ledger, tls })))
  const wrong = await start(t, { tls: strangeNode })
  const client = await connect([a.url, b.url], { ...trust, token: 'secret' })
  t.after(() => client.close())
  a.stop()
  const to = url => () => ({ status: 307, headers: { location: `${url}/app/write` } })
  b.lies['/app/write'] = inTurn(to(wrong.url), to(c.url.replace('https', 'http')), to(c.url))
  await client.write('/app/write')
  assert.deepEqual([wrong.requests.length, c.sent('/app/write').length], [0, 1])
})

test('an unknown outcome is a commit error, with which the write can be repeated', async t => {
  const { mock, client } = await open(t)
  const [limits, lie] = untilRetry(drop)
  mock.lies['/app/write'] = lie
  const error = await client.write('/app/write', 'a', limits).catch(error => error)
  assert.deepEqual([error.stage, error.idempotencyKey], ['commit', [...mock.ledger.keys.keys()][0]])
  assert.equal((await client.write('/app/write', 'a', error.retry)).replayed, true)

  mock.lies['/app/write'] = inTurn(drop, () => failure(410, 'IdempotencyKeyExpired'))
  await assert.rejects(client.write('/app/write'), { stage: 'commit', kind: 'expired' })
  mock.lies['/app/write'] = inTurn(drop, () =>
    failure(401, 'Expired', { 'x-synod-wrote': 'nothing', 'x-synod-status': 'Committed' }),
  )
  await assert.rejects(client.write('/app/write'), { stage: 'commit', kind: 'unknown' })
})

test('errors of the service, and of a service that is gone', async t => {
  const { mock, client } = await open(t)
  await assert.rejects(client.write('/app/other'), { stage: 'request', status: 404, code: 'ResourceNotFound' })
  await assert.rejects(client.write('/gov/anything'), TypeError)
  mock.lies['/node/root'] = () => failure(404, 'ResourceNotFound')
  await assert.rejects(connect(mock.url, trust), { stage: 'connection', kind: 'unsupported' })
  mock.stop()
  await assert.rejects(connect(mock.url, trust), { stage: 'connection', kind: 'unreachable' })
  await assert.rejects(client.write('/app/write', {}, { timeout: 50 }), { stage: 'connection', retry: undefined })
})

const receiptOf = ledger =>
  withHeaders({ 'x-synod-cose-receipt': ledger.receipt(ledger.append('')).toString('base64') })

for (const [name, lie, expected, options] of [
  ['another transaction', withHeaders({ 'x-ms-ccf-transaction-id': '2.4' }), 'receipt/transaction'],
  ['other claims', withHeaders({}), 'receipt/claims', { claims: 'other' }],
  [
    'another key',
    receiptOf(Object.assign(new Ledger(), { signer: { ...service, key: stranger.key } })),
    'receipt/bad_signature',
  ],
  ['another service', receiptOf(Object.assign(new Ledger(), { signer: stranger })), 'receipt/wrong_service'],
  ['no CBOR', withHeaders({ 'x-synod-cose-receipt': 'AAAA' }), 'receipt/malformed'],
  ['no status', withHeaders({ 'x-synod-status': undefined }), 'receipt/unavailable'],
  ['a wrong proof', withHeaders({ 'x-synod-consistency-proof': sha256('').toString('base64') }), 'history/bad_proof'],
]) {
  test(`a write's response with ${name} is refused, and changes no state`, async t => {
    const { mock, client } = await open(t)
    const before = client.state
    mock.lies['/app/write'] = lie
    const error = await client.write('/app/write', '', options).catch(error => error)
    assert.equal(`${error.stage}/${error.kind}`, expected)
    assert.deepEqual(client.state, before)
  })
}

test('a fork yields a file that anybody can verify, and ends the client', async t => {
  const state = stateFile()
  const { mock, client } = await open(t, { state })
  const other = mock.ledger.copy()
  await client.write('/app/write')
  const saved = readFileSync(state, 'utf8')
  for (const length of [7, 9]) {
    while (other.size < length) other.append('')
    const error = await connect((await start(t, { ledger: other })).url, { ...trust, state }).catch(error => error)
    assert.equal(error.kind, 'fork')
    await verifyFork(JSON.stringify(error.fork), trust)
  }
  const first = mock.ledger
  mock.ledger = other
  await assert.rejects(client.write('/app/write'), { stage: 'history', kind: 'fork' })
  mock.ledger = first
  mock.requests.length = 0
  for (const next of [client.read('/app/read'), client.sync(), client.follow('/app/feed').next()]) {
    await assert.rejects(next, { kind: 'fork' })
  }
  assert.deepEqual([mock.requests, readFileSync(state, 'utf8')], [[], saved])
})

test('a follower that is behind is no rollback, but a service that is behind is one', async t => {
  const { mock, client } = await open(t)
  const old = mock.ledger.copy(3)
  const behind = linearizable => (request, truth) =>
    request.headers['x-synod-consistency'] ? linearizable(request, truth) : { body: { root: old.root() } }
  mock.lies['/node/root'] = behind((_, truth) => truth())
  assert.equal((await client.sync()).transaction_id, '2.5')
  const [limits, lie] = untilRetry(() => failure(503, 'InternalError'))
  mock.lies['/node/root'] = behind(lie)
  await assert.rejects(client.sync(limits), { stage: 'connection' })
  Object.assign(mock, { ledger: old, lies: {} })
  await assert.rejects(client.write('/app/write'), { stage: 'history', kind: 'rollback' })
  assert.deepEqual(mock.sent('/app/write'), [])
})

test('after a connection has ended, nothing is written before a sync', async t => {
  const { mock, client } = await open(t)
  mock.lies['/app/read'] = withHeaders({ connection: 'close' })
  const closed = new Promise(resolve => mock.server.once('request', request => request.socket.once('close', resolve)))
  await client.read('/app/read')
  await closed
  await new Promise(setImmediate)
  mock.ledger = mock.ledger.copy(3)
  await assert.rejects(client.write('/app/write'), { kind: 'rollback' })
  assert.deepEqual(mock.sent('/app/write'), [])
})

test('sync and trust check run again when they are old, and in a new view', async t => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() })
  const { mock, client } = await open(t)
  const before = async () => {
    mock.requests.length = 0
    await client.read('/app/read')
    return mock.requests.slice(0, -1).map(request => request.path)
  }
  const check = ['/node/network', '/node/quotes/self', '/node/root']
  assert.deepEqual(await before(), [])
  t.mock.timers.tick(61_000)
  assert.deepEqual(await before(), ['/node/root'])
  t.mock.timers.tick(600_000)
  assert.deepEqual(await before(), check)
  mock.ledger.view++
  await client.write('/app/write')
  assert.deepEqual(await before(), check)
})

test('another service gets no credentials, at the start or later', async t => {
  const state = stateFile()
  const { mock, client } = await open(t, { token: 'secret', state })
  const saved = readFileSync(state, 'utf8')
  mock.server.setSecureContext(strangeNode)
  mock.server.closeAllConnections()
  mock.requests.length = 0
  await assert.rejects(client.read('/app/read'), { stage: /identity|evidence/ }, 'it shows the true certificate')
  mock.ledger.signer = stranger
  await assert.rejects(connect(mock.url, { ...trust, clientCertificate: { certificate: node.cert, key: node.key } }), {
    stage: 'identity',
  })
  assert.deepEqual(
    mock.requests.filter(r => r.user || r.headers.authorization || r.path.startsWith('/app/')),
    [],
  )
  assert.equal(readFileSync(state, 'utf8'), saved)
})

test('a node must have its certificate directly from the service, for its address', async t => {
  const authority = identity('authority', { issuer: service, ca: true })
  const indirect = identity('indirect', { issuer: authority })
  const { mock, client } = await open(t)
  for (const tls of [
    authority,
    { ...indirect, cert: indirect.cert + authority.cert },
    identity('elsewhere', { issuer: service, host: '127.0.0.2' }),
  ]) {
    const wrong = await start(t, { tls })
    mock.lies['/app/read'] = inTurn(() => ({ status: 308, headers: { location: `${wrong.url}/app/read` } }))
    await client.read('/app/read')
    assert.deepEqual(wrong.requests, [])
  }
})

test('a damaged or foreign state is never a fresh start', async t => {
  const state = stateFile()
  const { mock } = await open(t, { state })
  const saved = readFileSync(state, 'utf8')
  await assert.rejects(connect(mock.url, { serviceCertificate: stranger.cert, state }), {
    stage: 'identity',
    kind: 'state',
  })
  const { root } = JSON.parse(saved).root
  for (const text of [
    '',
    '{}',
    saved.slice(0, -9),
    saved.replace(root, '0'.repeat(64)),
    saved.replace(root, '0'.repeat(64)).replace('[]', `["${service.fingerprint}"]`),
    saved.replace('"version":1', '"version":2'),
  ]) {
    writeFileSync(state, text)
    await assert.rejects(connect(mock.url, { ...trust, state }), { stage: 'identity', kind: 'state' })
    assert.equal(readFileSync(state, 'utf8'), text)
  }
  writeFileSync(state, saved, 'utf16le')
  await assert.rejects(connect(mock.url, { ...trust, state }), { kind: 'state', message: /without a byte-order mark/ })
  writeFileSync(state, utf16(saved))
  await open(t, { state, serviceCertificate: utf16(service.cert) }, mock)
  await assert.rejects(connect(mock.url, { ...trust, state: join(state, 'below') }), { kind: 'state' })
})

test('the verifier is loaded unless the pinned service is virtual and always was, or the pin is wrong', async t => {
  const missing = { verifier: join(directory, 'missing.wasm') }
  const { mock, client } = await open(t, missing)
  const state = { load: () => JSON.stringify({ ...client.state, hardware: true }), save: assert.fail }
  for (const options of [{ policy: '{}' }, { state }]) {
    await assert.rejects(connect(mock.url, { ...trust, ...missing, ...options }), {
      stage: 'evidence',
      kind: 'verifier',
    })
  }
  await assert.rejects(connect(mock.url, { serviceCertificate: stranger.cert, ...missing }), { kind: 'changed' })
  mock.lies['/node/quotes/self'] = () => ({ body: { format: 'AMD_SEV_SNP_v1' } })
  await assert.rejects(connect(mock.url, { ...trust, ...missing }), { stage: 'evidence', kind: 'verifier' })
})

test('callers authenticate by certificate, token or signature', async t => {
  const mock = await start(t)
  const user = { certificate: stranger.cert, key: stranger.key }
  const write = async (options, more) => {
    await (await open(t, options, mock)).client.write('/app/write', { a: 1 }, more)
    return mock.requests.at(-1)
  }
  assert.equal((await write({ clientCertificate: user })).user, 'stranger')
  assert.equal((await write({ token: async () => 'abc\n' })).headers.authorization, 'Bearer abc')
  const { body } = await write({ signer: user }, { coseHeaders: { 'app.type': 'note' } })
  const [header, , payload, signature] = decode(body.subarray(1), { useMaps: true })
  const fields = decode(header, { useMaps: true })
  const certificate = new X509Certificate(stranger.cert)
  assert.equal(Buffer.from(fields.get(4)).toString(), sha256(certificate.raw).toString('hex'))
  assert.deepEqual([fields.get(1), fields.get('app.type'), Buffer.from(payload).toString()], [-35, 'note', '{"a":1}'])
  const signed = encode(['Signature1', header, new Uint8Array(), payload])
  assert.ok(verify('sha384', signed, { key: certificate.publicKey, dsaEncoding: 'ieee-p1363' }, signature))
})

test('wrong options are refused before any request', async t => {
  const mock = await start(t)
  const mismatched = { certificate: stranger.cert, key: node.key }
  for (const [options, message] of [
    [{}, /whom to trust/],
    [{ ...trust, polcy: '{}' }, /unknown option polcy/],
    [{ ...trust, state: '' }, /state is empty/],
    [{ policy: '{}', serviceCertificate: '' }, /not a PEM certificate/],
    [{ ...trust, policy: '' }, /policy is empty/],
    [{ serviceCertificate: 'service_cert.pem' }, /content of the PEM file/],
    [{ ...trust, signer: mismatched }, /does not match/],
    [{ ...trust, clientCertificate: mismatched }, /does not match/],
    [{ ...trust, token: 'a', signer: mismatched }, /only one/],
  ]) {
    await assert.rejects(connect(mock.url, options), { name: 'TypeError', message })
  }
  for (const url of [mock.url.replace('https', 'http'), `${mock.url}/app`, []])
    await assert.rejects(connect(url, trust), TypeError)
  assert.deepEqual(mock.requests, [])
})

test('a feed resumes at its position, and tells each event once', async t => {
  const { mock, client } = await open(t)
  const stream = body => () => ({ headers: { 'content-type': 'text/event-stream' }, body })
  mock.lies['/app/feed'] = inTurn(
    stream('id: 2.6\ndata: a\n\n: comment\n\nid: 2.8\n\nid: 2.9\ndata: cut'),
    () => failure(503, 'Busy'),
    () => failure(404, 'TransactionPendingOrUnknown'),
    stream('id: 2.6\ndata: a\n\nid: 2.9\r\ndata: b\r\ndata: é\r\n\r\n'),
  )
  const events = []
  const reading = async () => {
    const onPosition = id => events.push(id)
    for await (const event of client.follow('/app/feed', { since: '2.5', onPosition })) events.push(event)
  }
  await assert.rejects(reading, { stage: 'request', status: 404 })
  assert.deepEqual(events, [{ id: '2.6', data: 'a' }, '2.8', { id: '2.9', data: 'b\né' }])
  assert.deepEqual(
    mock.sent('/app/feed').map(r => r.headers['last-event-id']),
    ['2.5', '2.8', '2.8', '2.8', '2.9'],
  )
  assert.equal(mock.sent('/node/root').length, 6)
})

test('params are added to the query, and what cannot be sent or proven is refused', async t => {
  const { mock, client } = await open(t)
  await client.read('/app/read?a=1', { params: { 'b&': ['x +#é', 0], c: false, d: undefined } })
  await client.write('/app/write', '', { params: new URLSearchParams('e=1') })
  await assert.rejects(client.follow('/app/feed', { params: { f: 2n } }).next(), { status: 404 })
  const queries = () => mock.requests.filter(r => r.path.startsWith('/app/')).map(r => [...r.query].join(';'))
  for (const options of [
    ...[{ a: {} }, { a: null }, { a: NaN }, new Map(), 'a=1'].map(params => ({ params })),
    ...['', null].map(claimsDigest => ({ claimsDigest })),
    { claims: 'a', claimsDigest: '0'.repeat(64) },
  ]) {
    await assert.rejects(client.write('/app/write', '', options), TypeError)
  }
  assert.deepEqual(queries(), ['a,1;b&,x +#é;b&,0;c,false', 'e,1', 'f,2'])
})

test('results and errors survive JSON', async t => {
  const { client } = await open(t)
  const copy = value => JSON.parse(JSON.stringify(value))
  const result = await client.write('/app/write', 'a')
  const { body, headers, receipt, transactionId } = copy(result)
  assert.deepEqual([atob(body), headers['x-synod-status']], [result.text(), 'Committed'])
  const again = await verifyCoseReceipt(receipt.cose, { ...trust, transactionId, claims: 'a' })
  assert.deepEqual(again, structuredClone(result.receipt))
  const { name, stage, message, response } = await client.write('/app/other').catch(copy)
  assert.deepEqual([name, stage, message, response.status], ['RequestError', 'request', 'ResourceNotFound', 404])
})

test('the logger gets one warning for an outage and none for a quick retry, and cannot end a write', async t => {
  const warn = t.mock.fn(assert.fail)
  const { mock, client } = await open(t, { logger: { warn } })
  let now = 0
  t.mock.method(performance, 'now', () => now)
  mock.lies['/app/write'] = inTurn(drop)
  await client.write('/app/write')
  assert.equal(warn.mock.callCount(), 0)
  const dropLate = () => {
    now += 1000
  }
  mock.lies['/app/write'] = inTurn(dropLate, dropLate, dropLate)
  await client.write('/app/write')
  assert.equal(warn.mock.callCount(), 1)
})
