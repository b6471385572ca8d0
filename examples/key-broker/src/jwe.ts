// Encrypts a secret for a workload's key, as a JWE (RFC 7516). The node computes all primitives.
//
// A client of Confidential Containers writes the header again, to get the associated data. So the header's keys must
// be sorted, also inside epk. jose 6.3.1 writes x, crv, kty and y there, even if it is given an epk.
import { fromBase64url, toBase64url } from './bytes'
import { failed, reading } from './refusal'

const ECDH = 'ECDH-ES+A256KW'
const RSA = 'RSA-OAEP-256'
const RSA_BYTES_MIN = 256
const NONE = new ArrayBuffer(0)

export type PublicKey =
  | { alg: typeof ECDH; crv: 'P-256' | 'P-521'; kty: 'EC'; x: string; y: string }
  | { alg: typeof RSA; e: string; kty: 'RSA'; n: string }

const curves = { 'P-256': 'secp256r1', 'P-521': 'secp521r1' } as const

/** Returns the fields of a JWK that count, sorted as in canonical JSON. */
export function publicKeyIn(sent: unknown): PublicKey {
  return reading('key', () => {
    const { alg, crv, e, kty, n, x, y } = sent as Record<string, string>
    if (kty === 'EC' && alg === ECDH && (crv === 'P-256' || crv === 'P-521')) {
      ccf.crypto.pubJwkToPem({ crv, kty, x, y }) // throws for a point beside the curve
      return { alg, crv, kty, x, y }
    }
    if (kty === 'RSA' && alg === RSA) {
      const { n: modulus } = ccf.crypto.pubRsaPemToJwk(ccf.crypto.pubRsaJwkToPem({ e, kty, n })) // without leading zeros
      const size = fromBase64url(modulus as string).byteLength
      if (size < RSA_BYTES_MIN) throw failed('key', `it has ${size * 8} bits: use 2048 bits or more`)
      return { alg, e, kty, n }
    }
    throw failed('key', `it has ${JSON.stringify({ kty, alg, crv })}: use ${ECDH} on P-256 or P-521, or ${RSA}`)
  })
}

const uint32 = (n: number): number[] => [n >>> 24, (n >>> 16) & 255, (n >>> 8) & 255, n & 255]

/** The input of the Concat KDF for 256 bits, without information about the parties (RFC 7518, section 4.6.2). */
function derivationInput(shared: ArrayBuffer): ArrayBuffer {
  const algorithm = [...uint32(ECDH.length), ...new Uint8Array(ccf.strToBuf(ECDH))]
  return Uint8Array.of(
    ...uint32(1),
    ...new Uint8Array(shared),
    ...algorithm,
    ...uint32(0),
    ...uint32(0),
    ...uint32(256),
  ).buffer
}

function wrap(contentKey: ArrayBuffer, to: PublicKey): { wrapped: ArrayBuffer; epk?: object } {
  if (to.kty === 'RSA') {
    const pem = ccf.strToBuf(ccf.crypto.pubRsaJwkToPem(to))
    return { wrapped: ccf.crypto.wrapKey(contentKey, pem, { name: 'RSA-OAEP' }) }
  }
  const ephemeral = ccf.crypto.generateEcdsaKeyPair(curves[to.crv])
  const shared = ccf.keyAgreement.ecdh(ephemeral.privateKey, ccf.crypto.pubJwkToPem(to))
  const wrappingKey = ccf.crypto.digest('SHA-256', derivationInput(shared))
  const { crv, kty, x, y } = ccf.crypto.pubPemToJwk(ephemeral.publicKey)
  return { wrapped: ccf.symmetric.encrypt('AES-KW', wrappingKey, NONE, NONE, contentKey), epk: { crv, kty, x, y } }
}

export function encrypt(secret: ArrayBuffer, to: PublicKey): Record<string, string> {
  const contentKey = ccf.crypto.generateAesKey(256)
  const { wrapped, epk } = wrap(contentKey, to)
  const header = toBase64url(ccf.jsonCompatibleToBuf({ alg: to.alg, enc: 'A256GCM', epk }))
  const iv = crypto.getRandomValues(new Uint8Array(12)).buffer
  const sealed = ccf.symmetric.encrypt('AES-GCM', contentKey, iv, ccf.strToBuf(header), secret)
  return {
    protected: header,
    encrypted_key: toBase64url(wrapped),
    iv: toBase64url(iv),
    ciphertext: toBase64url(sealed.slice(0, -16)),
    tag: toBase64url(sealed.slice(-16)),
  }
}
