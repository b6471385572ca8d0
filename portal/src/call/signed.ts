// What a user's key signs: TLS handshakes, and messages for the policy user_cose_sign1.
import { utf8, type Bytes } from '../crypto/bytes'
import { array, bstr, int, map, tag, tstr } from '../crypto/cbor'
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
    [int(4), bstr(utf8(userId))],
    [tstr(`${m.prefix}.type`), tstr(m.type)],
    [tstr(`${m.prefix}.created_at`), int(m.createdAt)],
  )
}

// sign1 returns a COSE_Sign1 message. Its protected header has the algorithm, and then these pairs.
export async function sign1(key: CryptoKey, payload: Bytes, ...headers: [Uint8Array, Uint8Array][]): Promise<Bytes> {
  const header = map([int(1), int(algorithmOf(key).id)], ...headers)
  const signature = await signBytes(key, array(tstr('Signature1'), bstr(header), bstr(utf8('')), bstr(payload)))
  return tag(18, array(bstr(header), map(), bstr(payload), bstr(signature)))
}
