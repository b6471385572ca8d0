// Lists as sorted arrays. Nothing here knows how keys are encoded.
import { below, oneOf, sometimes } from './random'

export type Parts = (string | number | boolean)[]

export interface Entry {
  key: Parts
  /** Orders the entries with equal keys. */
  tie: Parts
  item: unknown
}

export interface Bounds {
  prefix?: Parts
  from?: Parts
  to?: Parts
}

const TYPES = ['string', 'number', 'boolean']

export function compare(a: Parts, b: Parts): number {
  for (let i = 0; i < Math.min(a.length, b.length); i++) {
    if (typeof a[i] !== typeof b[i]) return TYPES.indexOf(typeof a[i]) - TYPES.indexOf(typeof b[i])
    if (a[i] !== b[i]) return a[i] < b[i] ? -1 : 1
  }
  return a.length - b.length
}

const inOrder = (a: Entry, b: Entry) => compare(a.key, b.key) || compare(a.tie, b.tie)
const beginsWith = (key: Parts, prefix: Parts) => compare(key.slice(0, prefix.length), prefix) === 0

/** The beginning of a stored key. */
export function randomPrefix(entries: Entry[]): Parts {
  const key = entries.length > 0 ? oneOf(entries).key : []
  return key.slice(0, below(key.length + 1))
}

/** Bounds within a prefix. They are stored keys, their beginnings, or lie just above these. */
export function randomBounds(entries: Entry[], prefix: Parts, whole: boolean): Bounds {
  const within = entries.filter(({ key }) => beginsWith(key, prefix) && key.length > prefix.length)
  const bounds: Bounds = prefix.length > 0 ? { prefix } : {}
  for (const name of ['from', 'to'] as const) {
    if (within.length === 0 || below(2) === 0) continue
    const { key } = oneOf(within)
    const bound = key.slice(0, whole ? key.length : prefix.length + 1 + below(key.length - prefix.length))
    const last = bound.pop()!
    const above = typeof last === 'number' ? last + 0.5 : typeof last === 'string' ? `${last}\0` : last
    bounds[name] = [...bound, sometimes(above) ?? last]
  }
  return bounds
}

/** The entries within the bounds that follow an entry, in the order of the list. */
export function remaining(entries: Entry[], bounds: Bounds, reverse: boolean, last?: Entry): Entry[] {
  const { prefix = [], from = [], to } = bounds
  const sign = reverse ? -1 : 1
  return entries
    .filter(({ key }) => beginsWith(key, prefix) && compare(key, from) >= 0 && (!to || compare(key, to) < 0))
    .filter(entry => !last || sign * inOrder(entry, last) > 0)
    .sort((a, b) => sign * inOrder(a, b))
}
