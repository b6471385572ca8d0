// Drives the TypeScript client for the tests: one JSON command per line in, one JSON line out.
import { subscribe } from 'node:diagnostics_channel'
import { readFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { connect, parseTrustFile, SynodError, verifyCoseReceipt, verifyJsonReceipt } from 'synod-client'

let service
let settings
let lastError
let requests = 0
let verifierLoaded = false

subscribe('http.client.request.start', () => requests++)
const { compile } = WebAssembly
WebAssembly.compile = bytes => {
  verifierLoaded ||= bytes.length > 1 << 20 // Node.js compiles a small module of its own for fetch
  return compile(bytes)
}

const file = name => (name ? readFileSync(name) : undefined)
const bodyOf = result => (result.body.length > 0 ? result.json() : null)
const median = times => times.sort((a, b) => a - b)[times.length >> 1]

function replyOf(result) {
  const { status, wrote, replayed, transactionId, receipt } = result
  const bytes = receipt && Buffer.from(receipt.bytes).toString('base64')
  return { status, body: bodyOf(result), transaction_id: transactionId, wrote, replayed, receipt: bytes }
}

async function timed(work) {
  const start = performance.now()
  await work()
  return performance.now() - start
}

// plainWrite waits for the commit, and verifies nothing but TLS.
function plainWrite(agent, { path, body }) {
  const headers = { 'content-type': 'application/json', 'x-synod-wait': 'committed' }
  if (settings.token) headers.authorization = `Bearer ${settings.token}`
  return new Promise((resolve, reject) => {
    const done = response => (response.statusCode < 300 ? resolve(buffer(response)) : reject(new Error(`status ${response.statusCode}`)))
    request(new URL(path, settings.urls[0]), { agent, method: 'POST', headers }, done).on('error', reject).end(JSON.stringify(body))
  })
}

const operations = {
  async connect(c) {
    service?.close()
    settings = c
    const user = c.cert ? { certificate: file(c.cert), key: file(c.key) } : undefined
    service = await connect(c.urls, {
      serviceCertificate: file(c.service_certificate),
      policy: file(c.policy),
      state: c.state || undefined,
      token: c.token || undefined,
      timeout: c.timeout_ms || undefined,
      [c.cose ? 'signer' : 'clientCertificate']: user,
    })
    return { fingerprint: service.fingerprint, trusted: service.trusted }
  },
  async write({ path, body, claims, resume }) {
    const options = { headers: { 'content-type': 'application/json' }, claims: claims ?? undefined, ...(resume && lastError.retry) }
    return replyOf(await service.write(path, body === undefined ? undefined : JSON.stringify(body), options))
  },
  read: async ({ path, timeout_ms }) => replyOf(await service.read(path, { timeout: timeout_ms })),
  receipt: async c => ({ receipt: Buffer.from((await service.receipt(c.transaction_id)).bytes).toString('base64') }),
  async verify(c) {
    const trustFile = await parseTrustFile(file(c.policy), { successions: file(c.successions) })
    const verify = c.json ? verifyJsonReceipt : verifyCoseReceipt
    const { transactionId } = await verify(Buffer.from(c.receipt, 'base64'), { trustFile })
    return { transaction_id: transactionId }
  },
  sync: async () => ({ root: await service.sync() }),
  async follow({ path, since, count }) {
    const ids = []
    for await (const event of service.follow(path, { since: since || undefined })) if (ids.push(event.id) >= count) break
    return { ids }
  },
  loaded: async () => ({ verifier_loaded: verifierLoaded }),
  async burst({ path, body, count, writers }) {
    const before = requests
    const write = async (_, writer) => {
      for (let i = 0; i < count; i++) await service.write(path + writer, body)
    }
    await Promise.all(Array.from({ length: writers }, write))
    return { requests: requests - before }
  },
  async bench(c) {
    const agent = new Agent({ keepAlive: true, ca: service.state.service_certificate, cert: file(settings.cert), key: file(settings.key) })
    const [plain, verified] = [[], []]
    for (let i = 0; i < c.count; i++) {
      plain.push(await timed(() => plainWrite(agent, c)))
      verified.push(await timed(() => service.write(c.path, c.body)))
    }
    agent.destroy()
    const before = process.cpuUsage()
    for (let i = 0; i < c.count; i++) await service.write(c.path, c.body)
    const { user, system } = process.cpuUsage(before)
    return { plain_ms: median(plain), verified_ms: median(verified), cpu_ms: (user + system) / 1000 / c.count }
  },
}

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line)
  const reply = await operations[command.op](command).catch(error => {
    lastError = error
    const [stage, message] = error instanceof SynodError ? [error.stage, error.message] : ['driver', error.stack]
    return { error: { stage, kind: error.kind, message } }
  })
  console.log(JSON.stringify(reply))
}
service?.close()
