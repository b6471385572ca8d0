// Lists as sorted arrays. Nothing here knows how keys are encoded.
import type { ListOptions, Page } from 'synod:db'
import { below, oneOf, sometimes } from './random'

export type Parts = (string | number | boolean)[]

export interface Entry {
  key: Parts
  item: unknown
}

const TYPES = ['string', 'number', 'boolean']

export const randomTuple = (): Parts => Array.from({ length: below(3) }, () => oneOf(['a', 'a\0', -1.5, 256, true]))

export function compare(a: Parts, b: Parts): number {
  for (let i = 0; i < Math.min(a.length, b.length); i++) {
    if (typeof a[i] !== typeof b[i]) return TYPES.indexOf(typeof a[i]) - TYPES.indexOf(typeof b[i])
    if (a[i] !== b[i]) return a[i] < b[i] ? -1 : 1
  }
  return a.length - b.length
}

export function same(what: string, got: unknown, want: unknown): void {
  if (JSON.stringify(got) !== JSON.stringify(want)) {
    throw new Error(`${what}: got ${JSON.stringify(got)}, want ${JSON.stringify(want)}`)
  }
}

export function randomBounds() {
  const prefix = sometimes(randomTuple())
  const bound = () => sometimes([...(prefix ?? []), ...randomTuple()])
  return { prefix, from: bound(), to: bound() }
}

/** Reads all pages, with a random size and direction. Entries with equal keys must be in order already. */
export function checkPages(
  list: (options: ListOptions) => Page<unknown>,
  entries: Entry[],
  bounds: { prefix?: Parts; from?: Parts; to?: Parts },
): void {
  const { prefix = [], from = [], to } = bounds
  const options = { ...bounds, reverse: below(2) === 0, limit: 1 + below(8) }
  const left = entries
    .filter(({ key }) => compare(key.slice(0, prefix.length), prefix) === 0)
    .filter(({ key }) => compare(key, from) >= 0 && (!to || compare(key, to) < 0))
    .sort((a, b) => compare(a.key, b.key))
    .map(({ item }) => item)
  if (options.reverse) left.reverse()
  let after: string | undefined
  do {
    const page = list({ ...options, after })
    same(`page of ${JSON.stringify(options)}`, page.items, left.splice(0, options.limit))
    same('last page', page.cursor === undefined, left.length === 0)
    after = page.cursor
  } while (after !== undefined)
}
