// Keys as tuples. The node encodes them, as it does those of applications in Go.
import type { KeyPart } from 'synod:db'
import { kindOf } from './checks'
import { Invalid } from './errors'
import { bytesOf, type Hex, hexOf, type Span } from './store'

/** The first byte of a part. */
const BYTES = '01'
const TEXT = '02'
const NUMBER = '21'
const FALSE = '26'

/** The first bytes of the parts that a row's field can have. */
export const JSON_TYPES: Span = { from: TEXT, to: '28' }

/** The first bytes of the parts that have the type of an encoded part. */
export function typesLike(part: Hex): Span {
  if (part.startsWith(TEXT)) return { from: TEXT, to: '03' }
  if (part.startsWith(NUMBER)) return { from: NUMBER, to: '22' }
  return part.startsWith(BYTES) ? { from: BYTES, to: TEXT } : { from: FALSE, to: JSON_TYPES.to }
}

const halfOfPair = () => new Invalid('A text in a key has half of a surrogate pair. Use valid Unicode.')

export function encodeTuple(key: unknown): Hex {
  const parts = Array.isArray(key) ? key : [key]
  const encoded = ccf.rows1.encode(parts)
  if (typeof encoded === 'string') return encoded
  const refused = parts[encoded]
  if (typeof refused === 'string') throw halfOfPair()
  throw new Invalid(`A part of a key is ${kindOf(refused)}. Use texts, numbers, booleans or bytes.`)
}

/** Decodes as many parts as there are. rest is what follows them. */
export function decodeTuple(hex: Hex): { parts: KeyPart[]; rest: Hex } {
  const parts = ccf.rows1.decode(hex)
  const rest = parts.pop() as Hex
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i]
    if (typeof part === 'object') parts[i] = new Uint8Array(part as ArrayBuffer)
  }
  return { parts: parts as KeyPart[], rest }
}

export function encodeText(text: string): Hex {
  if (!text.isWellFormed()) throw halfOfPair()
  return hexOf(ccf.strToBuf(text))
}

export const decodeText = (hex: Hex): string => ccf.bufToStr(bytesOf(hex))
