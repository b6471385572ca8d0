// A body is sent with all its content, or it is refused.
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { runInNewContext } from 'node:vm'
import { connect } from 'synod-client'
import { encodeBody } from 'synod-client/page'
import { prepare } from '../dist/call.js'
import { fetchTransport } from '../dist/fetch.js'
import { inTurn, service, start } from './mock.mjs'

async function open(t) {
  const mock = await start(t)
  const client = await connect(mock.url, { serviceCertificate: service.cert })
  t.after(() => client.close())
  return { mock, write: (body, options) => client.write('/app/write', body, options) }
}

async function* generate() {
  yield 'hel'
  yield Buffer.from('lo')
}

const streams = [() => new Blob(['hello']).stream(), () => Readable.from(generate()), generate]

test('each body of fetch has its content and type, also in a retry', async t => {
  const { mock, write } = await open(t)
  const { buffer } = new TextEncoder().encode('..hello!..')
  for (const make of [
    () => new Blob(['hello']),
    () => new File(['hello'], 'a.txt', { type: 'text/csv' }),
    () => new URLSearchParams({ a: 'hello ü&' }),
    () => buffer,
    () => new DataView(buffer, 2, 5),
    () => new Uint16Array(buffer, 2, 3),
    () => runInNewContext('new Uint8Array([1, 2])'),
    ...streams,
  ]) {
    const reference = new Response(make())
    const want = [await reference.text(), reference.headers.get('content-type') ?? 'application/octet-stream']
    mock.requests.length = 0
    mock.lies['/app/write'] = inTurn(() => undefined)
    await write(make())
    const sent = mock.sent('/app/write').map(({ body, headers }) => [`${body}`, headers['content-type']])
    assert.deepEqual(sent, [want, want], `${make}`)
  }
})

test('a form is encoded as by fetch, and has the same bytes in each call', async t => {
  const { mock, write } = await open(t)
  const form = new FormData()
  form.append('a"\nü', 'one\ntwo\r\n')
  form.append('file', new File([new Uint8Array([0, 10, 255])], 'a"b.png', { type: 'image/png' }))
  form.append('file', new Blob(['hello']))
  await write(form)
  await write(form, { headers: { 'Content-Type': 'multipart/form-data' } })
  const [first, second] = mock.sent('/app/write').map(({ body, headers }) => [body, headers['content-type']])
  assert.deepEqual(second, first)
  const neutral = (body, type) => Buffer.from(body).toString('latin1').replaceAll(type.split('boundary=')[1], '').trim()
  const reference = new Response(form)
  assert.equal(neutral(...first), neutral(await reference.arrayBuffer(), reference.headers.get('content-type')))
})

test('a stream that is used, broken, endless or silent is not sent', async t => {
  const { mock, write } = await open(t)
  for (const stream of streams.map(make => make())) {
    await write(stream)
    await assert.rejects(write(stream), TypeError)
  }
  await assert.rejects(write(Readable.from([{ a: 1 }])), TypeError)
  await assert.rejects(write(new ReadableStream({ pull: c => c.error(new Error('broken')) })), /broken/)
  await assert.rejects(write(new ReadableStream({ pull: c => c.enqueue(new Uint8Array(1 << 23)) })), /more than/)
  await assert.rejects(write(new ReadableStream(), { timeout: 1 }), { stage: 'connection' })
  assert.equal(mock.sent('/app/write').length, streams.length)
})

test('what JSON would lose is refused', async t => {
  const { mock, write } = await open(t)
  class Private {
    #amount = 1
    get amount() {
      return this.#amount
    }
  }
  const collections = [new Map([[1, 2]]), new Set([1]), new Headers({ a: '1' }), [1].values()]
  const objects = [Promise.resolve(1), new Error('a'), /a/, new Response('a'), new Private(), Object.create({ a: 1 })]
  const lost = [...collections, ...objects, NaN, -Infinity, 1n, new Date(NaN), Symbol(), () => 1]
  for (const value of [...lost, { toJSON() {} }]) await assert.rejects(write(value), TypeError)
  const bodies = [new Blob(['a']), new Uint8Array(1), new ArrayBuffer(1), new FormData(), new URLSearchParams('a=1')]
  for (const value of [...lost, ...bodies, ...streams.map(make => make())]) {
    await assert.rejects(write({ outer: { inner: value } }), { name: 'TypeError', message: /^"inner" in the body/ })
    await assert.rejects(write([1, value]), TypeError)
  }
  assert.deepEqual(mock.sent('/app/write'), [])
  assert.throws(() => encodeBody(new Blob(['a'])), TypeError)
})

test('what JSON keeps is sent as JSON.stringify writes it', () => {
  class Transfer {
    amount = 1
    describe = () => 'a method'
  }
  const own = [new Date(0), new URL('https://a.example'), { bytes: Buffer.from('a') }, { toJSON: () => null }]
  const objects = [new Transfer(), new (class {})(), Object.create(null), runInNewContext('({ a: {} })')]
  for (const value of [null, 0, false, {}, [], { a: undefined, b: [undefined] }, ...own, ...objects]) {
    const [bytes, type] = encodeBody(value)
    assert.deepEqual([`${Buffer.from(bytes)}`, type], [JSON.stringify(value), 'application/json'])
  }
})

test('a browser refuses the body of a GET, which it cannot send', async () => {
  const caller = { session: { channel: { transport: fetchTransport() } } }
  await assert.rejects(prepare(caller, { method: 'GET', path: '/app/read', body: 'a' }), /cannot send a body with GET/)
})
