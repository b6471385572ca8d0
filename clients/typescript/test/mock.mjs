// A service that can lie. It has a real Merkle tree, real signatures and real TLS.
import { execFileSync } from 'node:child_process'
import { createHash, sign, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { encode, Tagged } from 'cborg'

export const directory = mkdtempSync(join(tmpdir(), 'synod-client-'))
process.on('exit', () => rmSync(directory, { recursive: true }))

export const sha256 = (...parts) => parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest()

/** Makes a key and a certificate. Without an issuer it is self-signed. */
export function identity(name, { issuer, ca = !issuer, host = '127.0.0.1' } = {}) {
  const [cert, key] = ['cert', 'key'].map(kind => join(directory, `${name}_${kind}.pem`))
  const args = `req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -subj /CN=${name}
    -addext basicConstraints=CA:${ca} -addext subjectAltName=IP:${host}`.split(/\s+/)
  if (issuer) args.push('-CA', issuer.files.cert, '-CAkey', issuer.files.key)
  execFileSync('openssl', [...args, '-out', cert, '-keyout', key], { stdio: 'pipe' })
  const pem = readFileSync(cert, 'utf8')
  const spki = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' })
  return { cert: pem, key: readFileSync(key, 'utf8'), files: { cert, key }, fingerprint: sha256(spki).toString('hex') }
}

export const service = identity('service')
export const node = identity('node', { issuer: service })

const split = n => 2 ** Math.ceil(Math.log2(n) - 1)
const halves = leaves => [leaves.slice(0, split(leaves.length)), leaves.slice(split(leaves.length))]
const rootOf = leaves => (leaves.length === 1 ? leaves[0] : sha256(...halves(leaves).map(rootOf)))

function pathOf(i, leaves) {
  if (leaves.length === 1) return []
  const [left, right] = halves(leaves)
  if (i < left.length) return [...pathOf(i, left), [false, rootOf(right)]]
  return [...pathOf(i - left.length, right), [true, rootOf(left)]]
}

function proofOf(m, leaves) {
  if (m === leaves.length) return [rootOf(leaves)]
  const [left, right] = halves(leaves)
  return m <= left.length ? [...proofOf(m, left), rootOf(right)] : [...proofOf(m - left.length, right), rootOf(left)]
}

export class Ledger {
  entries = []
  keys = new Map()
  signer = service
  view = 2

  constructor(size = 5) {
    while (this.size < size) this.append('')
  }

  get size() {
    return this.entries.length
  }

  /** Returns a ledger with the first entries of this one. */
  copy(size = this.size) {
    return Object.assign(new Ledger(0), { entries: this.entries.slice(0, size) })
  }

  append(claims) {
    const id = `${this.view}.${this.size}`
    const parts = [sha256(crypto.randomUUID()), `ce:${id}:00`, sha256(claims)]
    this.entries.push({ parts, leaf: sha256(parts[0], sha256(parts[1]), parts[2]) })
    return id
  }

  leaves(size = this.size) {
    return this.entries.slice(0, size).map(entry => entry.leaf)
  }

  signed(unprotected = new Map()) {
    const claims = new Map().set(1, 'issuer').set(2, 'subject').set(6, 1)
    const fields = new Map().set(1, -35).set(4, Buffer.from(this.signer.fingerprint)).set(395, 2).set(15, claims)
    const header = encode(fields.set('ccf.v1', { txid: `${this.view}.${this.size}` }))
    const message = encode(['Signature1', header, new Uint8Array(), rootOf(this.leaves())])
    const signature = sign('sha384', message, { key: this.signer.key, dsaEncoding: 'ieee-p1363' })
    return Buffer.from(encode(new Tagged(18, [header, unprotected, null, signature])))
  }

  root() {
    const [root, signature] = [rootOf(this.leaves()).toString('hex'), this.signed().toString('base64')]
    return { version: 1, transaction_id: `${this.view}.${this.size}`, root, signature }
  }

  receipt(id) {
    const i = Number(id.split('.')[1])
    const proof = encode(new Map().set(1, this.entries[i].parts).set(2, pathOf(i, this.leaves())))
    return this.signed(new Map().set(396, new Map().set(-1, [proof])))
  }

  proof(from, to = this.size) {
    return from === to ? [] : proofOf(from, this.leaves(to)).map(hash => hash.toString('hex'))
  }
}

export const failure = (status, code, headers) => ({ status, headers, body: { error: { code, message: code } } })

function write(ledger, { headers, body }) {
  const key = headers['idempotency-key']
  const replayed = ledger.keys.has(key)
  if (!replayed) {
    ledger.append('') // the signature of the last root
    ledger.keys.set(key, ledger.append(body))
  }
  const [id, since] = [ledger.keys.get(key), Number(headers['x-synod-since'])]
  return {
    body: { writes: ledger.keys.size },
    headers: {
      'x-ms-ccf-transaction-id': id,
      'x-synod-status': 'Committed',
      'x-synod-replayed': replayed ? 'true' : undefined,
      'x-synod-cose-receipt': ledger.receipt(id).toString('base64'),
      'x-synod-consistency-proof':
        since < ledger.size ? Buffer.from(ledger.proof(since).join(''), 'hex').toString('base64') : undefined,
    },
  }
}

function honest(ledger, request) {
  const number = name => Number(request.query.get(name))
  switch (request.path) {
    case '/node/network':
      return { body: { service_certificate: ledger.signer.cert, service_status: 'Open' } }
    case '/node/quotes/self':
      return { body: { format: 'Insecure_Virtual' } }
    case '/node/root': {
      const since = number('since')
      return { body: { root: ledger.root(), proof: since && since <= ledger.size ? ledger.proof(since) : undefined } }
    }
    case '/node/consistency': {
      if (number('to') > ledger.size) return failure(503, 'Behind')
      const proofFrom = size => ledger.proof(Number(size), number('to'))
      return { body: { proof: proofFrom(number('from')), also: request.query.get('also')?.split(',').map(proofFrom) } }
    }
    case '/node/receipt/cose':
      return { body: ledger.receipt(request.query.get('transaction_id')) }
    case '/app/write':
      return write(ledger, request)
    case '/app/read': {
      const id = `${ledger.view}.${ledger.size - 1}`
      return {
        body: {},
        headers: { 'x-synod-wrote': 'nothing', 'x-synod-status': 'Committed', 'x-ms-ccf-transaction-id': id },
      }
    }
    default:
      return failure(404, 'ResourceNotFound')
  }
}

/**
 * Starts a node until the test ends. A function in `lies`, by path, gets the request and a function that makes the
 * true response. It returns the response to send, or nothing to drop the connection.
 */
export async function start(t, { ledger = new Ledger(), tls = node } = {}) {
  const mock = { ledger, lies: {}, requests: [], sent: path => mock.requests.filter(r => r.path === path) }
  mock.server = createServer({ ...tls, requestCert: true, rejectUnauthorized: false }, async (incoming, response) => {
    const { pathname: path, searchParams: query } = new URL(incoming.url, 'https://node')
    const user = incoming.socket.getPeerCertificate().subject?.CN
    const request = { path, query, user, headers: incoming.headers, body: await buffer(incoming) }
    mock.requests.push(request)
    const truth = () => honest(mock.ledger, request)
    const reply = mock.lies[path] ? await mock.lies[path](request, truth) : truth()
    if (!reply) return incoming.socket.destroy()
    const { status = 200, headers = {}, body = '' } = reply
    response.writeHead(status, JSON.parse(JSON.stringify(headers)))
    response.end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body))
  })
  await once(mock.server.listen(0, '127.0.0.1'), 'listening')
  mock.url = `https://127.0.0.1:${mock.server.address().port}`
  mock.stop = () => mock.server.close().closeAllConnections()
  t.after(mock.stop)
  return mock
}

/** Returns a lie that uses each function once, and then tells the truth. */
export const inTurn =
  (...lies) =>
  (request, truth) =>
    lies.length > 0 ? lies.shift()(request, truth) : truth()

/** Returns a lie that changes headers of the true response. */
export const withHeaders = headers => (_, truth) => {
  const reply = truth()
  return { ...reply, headers: { ...reply.headers, ...headers } }
}
