// A strict and bounded reader of CBOR, on the library cborg. The directory formats/ runs in the service and in the page.
import { decode, Tagged, Token, Tokenizer, Type } from 'cborg'

/** The input does not have the expected format. The message says why. */
export class Malformed extends Error {}

export const CBOR_LIMITS = { depth: 16, items: 2000 }

const options = {
  strict: true, // integers and lengths in their shortest form
  strictUtf8: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowBigInt: true,
  useMaps: true,
  rejectDuplicateMapKeys: true,
  // Tags are kept, and never interpreted.
  tags: new Proxy({}, { get: (_, tag) => Tagged.decoder(Number(tag)) }),
}

/** Stops at the limits before the library builds anything, and allows only the map keys of COSE. */
class BoundedTokenizer extends Tokenizer {
  private items = 0
  private readonly open: { left: number; isMap: boolean }[] = []

  override next(): Token {
    if (++this.items > CBOR_LIMITS.items) throw new Error(`more than ${CBOR_LIMITS.items} items`)
    const token = super.next()
    const is = (...types: Type[]) => types.some(type => Type.equals(token.type, type))
    while (this.open[this.open.length - 1]?.left === 0) this.open.pop()
    const parent = this.open[this.open.length - 1]
    if (parent) {
      // Repeated keys of other types would not be noticed: a Map compares objects by identity.
      if (parent.isMap && parent.left % 2 === 0 && !is(Type.uint, Type.negint, Type.string)) {
        throw new Error('a map key is neither an integer nor a text')
      }
      parent.left--
    }
    if (is(Type.array, Type.map, Type.tag)) {
      if (this.open.length === CBOR_LIMITS.depth) throw new Error(`more than ${CBOR_LIMITS.depth} levels`)
      const count = is(Type.tag) ? 1 : Number(token.value)
      if (count > CBOR_LIMITS.items) throw new Error(`more than ${CBOR_LIMITS.items} items`)
      this.open.push({ left: is(Type.map) ? 2 * count : count, isMap: is(Type.map) })
    }
    // JavaScript cannot tell -7.0 from -7, but other readers can.
    return is(Type.float) ? new Token(token.type, { float: token.value }, token.encodedLength) : token
  }
}

/** Reads exactly one value. `what` names it in messages. */
export function readCbor(bytes: Uint8Array, what: string): unknown {
  try {
    return decode(bytes, { ...options, tokenizer: new BoundedTokenizer(bytes, options) })
  } catch (error) {
    const reason = (error as Error).message.replace('CBOR decode error: ', '').slice(0, 200)
    throw new Malformed(`${what} is not acceptable CBOR: ${reason}.`)
  }
}

export type CborMap = Map<unknown, unknown>

export function asMap(value: unknown, what: string): CborMap {
  if (!(value instanceof Map)) throw new Malformed(`${what} must be a map.`)
  return value
}

export function asList(value: unknown, what: string): unknown[] {
  if (!Array.isArray(value)) throw new Malformed(`${what} must be an array.`)
  return value
}

export function asBytes(value: unknown, what: string): Uint8Array {
  if (!(value instanceof Uint8Array)) throw new Malformed(`${what} must be a byte string.`)
  return value
}
