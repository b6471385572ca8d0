// The client for a page that the service itself serves. Such a page is the service's own code, so it gains nothing from
// checking evidence, and has no verifier. It still gets safe retries, verified receipts and a checked history.
import { ConnectionError } from './errors.js'
import { fetchTransport } from './fetch.js'
import { exchange, later } from './http.js'
import { checkOptions } from './options.js'
import { checkExpected, type ExpectedClaims, parseCoseReceipt } from './receipt.js'
import { Service } from './service.js'
import { defaultTimeout, type Limits, Session } from './session.js'
import { checkSignature } from './signature.js'
import { Certificate, PublicKey } from './x509.js'

export { encodeBody, readBody } from './body.js'
export { type Bytes, base64, concat, decodePEM, encodePEM, hex, sha256, unbase64, utf8 } from './bytes.js'
export type { Call, Result } from './call.js'
export { coseSigner, type Signer } from './cose.js'
export * from './errors.js'
export { Certificate, type Service }

/** Connects to the page's own origin, and trusts the certificate that it reports. */
export async function connectToOrigin(limits: Limits = {}): Promise<Service> {
  checkOptions('connectToOrigin', limits)
  const session = new Session({
    nodes: [new URL(location.origin)],
    timeout: limits.timeout ?? defaultTimeout,
    dial: fetchTransport,
    async checkTrust(node, _, signal) {
      const reply = await exchange(fetchTransport(), new URL('/node/network', node), {}, signal)
      if (reply.status >= 500) throw later(reply)
      if (reply.status !== 200) throw new ConnectionError('unsupported', `${node.origin} is not a node of a service`)
      const { service_certificate } = reply.json<{ service_certificate: string }>()
      return { service_certificate, previous: [], hardware: false }
    },
  })
  await session.open(limits)
  return new Service({ session })
}

/**
 * Verifies a COSE receipt for an application that publishes all keys of its service. `keyOf` returns the
 * SubjectPublicKeyInfo with a fingerprint. The result is the ID of the transaction.
 */
export async function verifyByKey(
  bytes: Uint8Array,
  keyOf: (fingerprint: string) => Promise<ArrayBuffer>,
  expected: ExpectedClaims,
): Promise<string> {
  checkOptions('verifyByKey', expected)
  const { signature, leaves, roots } = parseCoseReceipt(bytes)
  await checkSignature(signature, roots, [], new PublicKey(new Uint8Array(await keyOf(signature.kid))))
  checkExpected(leaves, expected)
  return leaves[0].id.text
}
