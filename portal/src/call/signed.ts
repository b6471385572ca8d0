// What a user's key signs: TLS handshakes, and messages for the policy user_cose_sign1.
import { utf8, type Bytes } from '../crypto/bytes'
import { encodeHeader, type Label } from '../../../clients/typescript/src/cbor'
import { encodeMessage, label, toBeSigned } from '../../../clients/typescript/src/cose'
import { algorithms } from '../crypto/cose'

const algorithmOf = (key: CryptoKey) => algorithms[(key.algorithm as EcKeyAlgorithm).namedCurve]!

// signBytes returns r‖s.
export const signBytes = async (key: CryptoKey, b: Bytes): Promise<Bytes> =>
  new Uint8Array(await crypto.subtle.sign({ name: 'ECDSA', hash: algorithmOf(key).hash }, key, b))

// signMessage returns a COSE_Sign1 message with the headers PREFIX.type and PREFIX.created_at.
export async function signMessage(
  key: CryptoKey,
  userId: string,
  m: { prefix: string; type: string; createdAt: number; payload: Bytes },
): Promise<Bytes> {
  // An application could hand such a message to governance, as a member's vote.
  if (m.prefix.startsWith('ccf.gov')) throw new Error('The console signs no governance messages. Use another prefix.')
  return sign1(
    key,
    m.payload,
    [label.kid, utf8(userId)],
    [`${m.prefix}.type`, m.type],
    [`${m.prefix}.created_at`, m.createdAt],
  )
}

// sign1 returns a COSE_Sign1 message. Its protected header has the algorithm, and then these pairs.
export async function sign1(key: CryptoKey, payload: Bytes, ...headers: [Label, unknown][]): Promise<Bytes> {
  const headerBytes = encodeHeader(new Map([[label.algorithm, algorithmOf(key).id], ...headers]))
  const signature = await signBytes(key, toBeSigned(headerBytes, payload))
  return encodeMessage({ headerBytes, payload, signature })
}
