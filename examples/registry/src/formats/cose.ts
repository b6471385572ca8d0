// COSE_Sign1 (RFC 9052): the envelope of statements and of receipts.
import { encode, Tagged } from 'cborg'
import { asBytes, asList, asMap, type CborMap, Malformed, readCbor } from './cbor'

const SIGN1_TAG = 18

/** Labels of header parameters. */
export const label = { alg: 1, crit: 2, contentType: 3, kid: 4, claims: 15, x5chain: 33, receipts: 394, proofs: 396 }

/** Keys of CWT claims. */
export const claim = { issuer: 1, subject: 2, issuedAt: 6 }

export interface Sign1 {
  /** The protected header, as it was signed. */
  headerBytes: Uint8Array
  header: CborMap
  unprotected: CborMap
  /** null if the payload is detached. */
  payload: Uint8Array | null
  signature: Uint8Array
}

export function readSign1(bytes: Uint8Array, what: string): Sign1 {
  if (bytes[0] !== 0xc0 + SIGN1_TAG) {
    throw new Malformed(
      `${what} is not a COSE_Sign1 message with tag 18. Send the binary file that "scitt sign" writes.`,
    )
  }
  const parts = asList((readCbor(bytes, what) as Tagged).value, 'A COSE_Sign1 message')
  if (parts.length !== 4) throw new Malformed(`${what} has ${parts.length} parts; a COSE_Sign1 message has 4.`)
  const headerBytes = asBytes(parts[0], 'The protected header')
  return {
    headerBytes,
    header: asMap(readCbor(headerBytes, 'The protected header'), 'The protected header'),
    unprotected: asMap(parts[1], 'The unprotected header'),
    payload: parts[2] === null ? null : asBytes(parts[2], 'The payload'),
    signature: asBytes(parts[3], 'The signature'),
  }
}

/** Writes a message with another unprotected header, by default an empty one. */
export function writeSign1(
  message: Pick<Sign1, 'headerBytes' | 'payload' | 'signature'>,
  unprotected: CborMap = new Map(),
): Uint8Array {
  return encode(new Tagged(SIGN1_TAG, [message.headerBytes, unprotected, message.payload, message.signature]))
}

/** The bytes that the signature covers. */
export function toBeSigned(headerBytes: Uint8Array, payload: Uint8Array): Uint8Array {
  return encode(['Signature1', headerBytes, new Uint8Array(), payload])
}
