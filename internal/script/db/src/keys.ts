// The layouts of keys in the maps of rows, indexes and sums.
import type { KeyPart } from 'synod:db'
import { kindOf } from './checks'
import { Invalid } from './errors'
import { type Hex, type Span, successor } from './store'
import { decodeText, decodeTuple, encodeText, encodeTuple } from './tuple'

const KEY_BYTES_MAX = 2048

/** Ends the tuple in the key of an index or a sum. It sorts before each further part. */
export const SEPARATOR = '00'

/** The entries of an index, or the shards of a sum, that have exactly this tuple. */
export const spanOfTuple = (tuple: Hex): Span => ({ from: tuple + SEPARATOR, to: `${tuple}01` })

export function checkKeySize(key: Hex): Hex {
  const size = key.length / 2
  if (size > KEY_BYTES_MAX) throw new Invalid(`A key has ${size} bytes. The limit is ${KEY_BYTES_MAX}.`)
  return key
}

/** What a list must know of a map's keys. A position is the key of one item. */
export interface Layout {
  encode(key: unknown): Hex
  isPosition(position: Hex): boolean
  /** Where the next item can begin. */
  next(position: Hex): Hex
}

export interface RowLayout extends Layout {
  decode(key: Hex): KeyPart[] | string
}

const isTuple = (hex: Hex) => decodeTuple(hex).rest === ''

export const tupleKeys: RowLayout = {
  encode: encodeTuple,
  isPosition: isTuple,
  next: successor,
  decode(key) {
    const { parts, rest } = decodeTuple(key)
    if (rest !== '') throw new TypeError('A stored key is not a tuple. If the keys are texts, use textKey.')
    return parts
  },
}

export const textKeys: RowLayout = {
  encode(key) {
    const text = Array.isArray(key) && key.length === 1 ? key[0] : key
    if (typeof text !== 'string') throw new Invalid(`The key must be one text, not ${kindOf(text)}.`)
    return encodeText(text)
  },
  isPosition: () => true,
  next: successor,
  decode: decodeText,
}

export const indexKeys: Layout = {
  encode: encodeTuple,
  isPosition: position => decodeTuple(position).rest.startsWith(SEPARATOR),
  next: successor,
}

export const groupKeys: Layout = {
  encode: encodeTuple,
  isPosition: isTuple,
  next: group => spanOfTuple(group).to,
}
