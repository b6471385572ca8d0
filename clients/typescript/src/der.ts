// A strict reader of DER (X.690), for certificates, keys and signatures. The portal uses it too.
import { type AsnType, type BitString, fromBER, type ObjectIdentifier, type UTCTime } from 'asn1js'
import { type Bytes, concat } from './bytes.js'

export type { AsnType }

export const tag = {
  boolean: 1,
  integer: 2,
  bits: 3,
  octets: 4,
  oid: 6,
  utcTime: 0x17,
  sequence: 0x30,
  set: 0x31,
  uri: 0x86,
  version: 0xa0,
  extensions: 0xa3,
}

export function parse(der: Uint8Array): AsnType {
  const { offset, result } = fromBER(der)
  if (offset !== der.length) throw new Error('not DER')
  return result
}

export const encoded = (item: AsnType) => new Uint8Array(item.valueBeforeDecodeView)
export const tagOf = (item?: AsnType) => item?.valueBeforeDecodeView[0]

export function expect(item: AsnType | undefined, wanted: number): AsnType {
  if (!item || tagOf(item) !== wanted) throw new Error('not the structure of X.509')
  // The library also reads BER, which has several encodings of a length.
  const { length, blockLength, isIndefiniteForm } = item.lenBlock
  const shortest = length < 128 ? 1 : 1 + Math.ceil(length.toString(16).length / 2)
  if (isIndefiniteForm || blockLength !== shortest || item.blockLength !== 1 + shortest + length)
    throw new Error('not DER')
  return item
}

export const content = (item: AsnType | undefined, wanted: number) =>
  encoded(expect(item, wanted)).subarray(1 + item!.lenBlock.blockLength)
export const items = (item?: AsnType, wanted = tag.sequence) => [
  ...(expect(item, wanted).valueBlock as { value: AsnType[] }).value,
]
export const oidOf = (item?: AsnType) => (expect(item, tag.oid) as ObjectIdentifier).getValue()
/** Reads a UTCTime or a GeneralizedTime, and throws for anything else. */
export const timeOf = (item: AsnType) => (item as UTCTime).toDate().getTime()

export function bitsOf(item?: AsnType): Bytes {
  if ((expect(item, tag.bits) as BitString).valueBlock.unusedBits)
    throw new Error('a key or signature has a part of a byte')
  return content(item, tag.bits).subarray(1)
}

/** Converts an ECDSA signature from DER to r‖s. */
export function rawSignature(der: Bytes, size: number): Bytes | undefined {
  try {
    const halves = items(parse(der)).map(item => {
      const digits = content(item, tag.integer)
      const padded = digits[0] === 0
      if (digits[0] > 127 || (padded && !(digits[1] > 127))) throw new Error('not DER')
      const number = digits.subarray(padded ? 1 : 0)
      return concat([new Uint8Array(size - number.length), number])
    })
    return halves.length === 2 ? concat(halves) : undefined
  } catch {
    return undefined
  }
}
