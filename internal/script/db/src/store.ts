// Access to ccf.kv.

/** Bytes in hexadecimal. Such texts sort like their bytes, and the engine joins and compares them natively. */
export type Hex = string

/** The keys with from <= key < to. */
export interface Span {
  from: Hex
  to: Hex
  reverse?: boolean
}

/** No part of a tuple begins with this byte, and UTF-8 does not have it. */
export const LAST = 'ff'

export const hexOf = (bytes: ArrayBuffer): Hex => new Uint8Array(bytes).toHex()
export const bytesOf = (hex: Hex): ArrayBuffer => Uint8Array.fromHex(hex).buffer

/** The smallest key above a key. */
export const successor = (key: Hex): Hex => `${key}00`

export function readSpan(map: KvMap, { from, to, reverse = false }: Span, limit: number): KvEntry[] {
  if (from >= to) return []
  return map.range({ from: bytesOf(from), to: bytesOf(to), reverse, limit })
}

/** Visits a span with few values in memory, because rows can be large. */
export function* scan(map: KvMap, span: Omit<Span, 'reverse'>): Generator<KvEntry> {
  const atOnce = 4
  const rest = { ...span }
  for (;;) {
    const entries = readSpan(map, rest, atOnce)
    yield* entries
    if (entries.length < atOnce) return
    rest.from = successor(hexOf(entries[atOnce - 1][0]))
  }
}

export function readJSON<T>(map: KvMap, key: ArrayBuffer): T | undefined {
  const value = map.get(key)
  return value && ccf.bufToJsonCompatible<T>(value)
}
