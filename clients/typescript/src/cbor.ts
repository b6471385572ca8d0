// The part of CBOR that Synod accepts: one encoding of each value, no floats, and no tags but dates.
import { encode, Tokenizer, Type } from 'cborg'
import type { Bytes } from './bytes.js'

export type Label = number | bigint | string
export type Header = Map<Label, unknown>

const depthMax = 16
const strict = { strict: true, strictUtf8: true, allowBigInt: true, allowIndefinite: false, allowUndefined: false }

/** Reads items from the front of its bytes. */
export class Reader {
  readonly #tokens: Tokenizer

  constructor(bytes: Uint8Array) {
    this.#tokens = new Tokenizer(new Uint8Array(bytes), strict)
  }

  get position(): number {
    return this.#tokens.pos()
  }

  /** Reads the head of a tag or an array, which must have this number. */
  head(type: 'tag' | 'array', number: number): void {
    const token = this.#tokens.next()
    if (token.type.name !== type || token.value !== number) throw new Error(`want the ${type} ${number}`)
  }

  value(depth = 0): unknown {
    if (depth > depthMax) throw new Error(`nested deeper than ${depthMax}`)
    const { type, value } = this.#tokens.next()
    switch (type.name) {
      case Type.array.name: {
        const items = []
        while (items.length < value) items.push(this.value(depth + 1))
        return items
      }
      case Type.map.name:
        return this.#map(value, depth)
      case Type.tag.name:
        if (value !== 1) throw new Error(`tag ${value} inside a message`)
        return new Date(1000 * Number(asInt(this.value(depth + 1), 'a date')))
      case Type.negint.name:
        return asInt(value, 'a negative number')
      case Type.float.name:
      case Type.break.name:
        throw new Error(`unexpected ${type.name}`)
      default:
        return value
    }
  }

  #map(size: number, depth: number): Header {
    const map: Header = new Map()
    while (map.size < size) {
      const key = this.value(depth + 1)
      const label = typeof key === 'string' ? key : asInt(key, 'a key that is not text')
      if (map.has(label)) throw new Error('duplicate key')
      map.set(label, this.value(depth + 1))
    }
    return map
  }

  end(): void {
    if (!this.#tokens.done()) throw new Error('bytes follow')
  }
}

export function decode(bytes: Uint8Array): unknown {
  const reader = new Reader(bytes)
  const value = reader.value()
  reader.end()
  return value
}

/** Encodes a header with its labels in the given order, which governance messages need. */
export const encodeHeader = (header: Header): Bytes => new Uint8Array(encode(header, { mapSorter: () => 0 }))

function as<T>(value: unknown, is: boolean, what: string, type: string): T {
  if (!is) throw new Error(`${what} is ${value === undefined ? 'missing' : `not ${type}`}`)
  return value as T
}

const isInt = (v: unknown) => typeof v === 'number' || (typeof v === 'bigint' && BigInt.asIntN(64, v) === v)

export const asInt = (v: unknown, what: string) => as<number | bigint>(v, isInt(v), what, 'an integer of 64 bits')
export const asText = (v: unknown, what: string) => as<string>(v, typeof v === 'string', what, 'text')
export const asBytes = (v: unknown, what: string) => as<Bytes>(v, v instanceof Uint8Array, what, 'a byte string')
export const asMap = (v: unknown, what: string) => as<Header>(v, v instanceof Map, what, 'a map')
export const asDigest = (v: unknown, what: string) => as<Bytes>(v, asBytes(v, what).length === 32, what, '32 bytes')

export const asList = (v: unknown, what: string, least: number, most = least) =>
  as<unknown[]>(v, Array.isArray(v) && v.length >= least && v.length <= most, what, 'an array of the right size')
