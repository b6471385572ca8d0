// A workload for the sandbox: it attests with simulated evidence, and writes one secret to standard output.
//
//   NODE_EXTRA_CA_CERTS=root.pem node workload.mjs https://127.0.0.1:8000/app bank/key/loans ['{"debug":true}']
//
// The last argument changes the simulated machine. A real workload uses a client of Confidential Containers instead.
import { createDecipheriv, createHash, createPublicKey, diffieHellman, generateKeyPairSync } from 'node:crypto'

const [url, path, machine = '{}'] = process.argv.slice(2)
const ALGORITHM = 'ECDH-ES+A256KW'

/** @param {string} endpoint @param {RequestInit} request @returns {Promise<Record<string, string>>} */
async function call(endpoint, request) {
  const response = await fetch(`${url}/kbs/v0/${endpoint}`, request)
  const text = await response.text()
  if (response.ok) return JSON.parse(text)
  console.error(JSON.parse(text).detail ?? text)
  process.exit(1)
}

/** @param {string} endpoint @param {object} body */
const post = (endpoint, body) => call(endpoint, { method: 'POST', body: JSON.stringify(body) })

/** @param {string | Buffer} data */
const sha256 = data => createHash('sha256').update(data).digest()

const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const { crv, kty, x, y } = publicKey.export({ format: 'jwk' })
const { nonce } = await post('auth', { version: '0.4.0', tee: 'sample' })
const runtime = { nonce, 'tee-pubkey': { alg: ALGORITHM, crv, kty, x, y } }
const reportData = sha256(JSON.stringify({ 'additional-evidence': '', ...runtime })).toString('base64')
const evidence = { primary_evidence: { report_data: reportData, machine: JSON.parse(machine) }, additional_evidence: '' }
const { token } = await post('attest', { 'runtime-data': runtime, 'tee-evidence': evidence })
const jwe = await call(`resource/${path}`, { headers: { authorization: `Bearer ${token}` } })

/** @param {string} name */
const part = name => Buffer.from(jwe[name], 'base64url')

// RFC 7518, section 4.6.2, has the input of the derivation.
const { epk } = JSON.parse(part('protected').toString())
const shared = diffieHellman({ privateKey, publicKey: createPublicKey({ key: epk, format: 'jwk' }) })
const input = ['00000001', shared.toString('hex'), '0000000e', Buffer.from(ALGORITHM).toString('hex'), '00000000', '00000000', '00000100']
const unwrap = createDecipheriv('id-aes256-wrap', sha256(Buffer.from(input.join(''), 'hex')), Buffer.alloc(8, 0xa6))
const contentKey = Buffer.concat([unwrap.update(part('encrypted_key')), unwrap.final()])
const decrypt = createDecipheriv('aes-256-gcm', contentKey, part('iv')).setAAD(Buffer.from(jwe.protected)).setAuthTag(part('tag'))
process.stdout.write(Buffer.concat([decrypt.update(part('ciphertext')), decrypt.final()]))
