// The options of list, and cursors.
import type { Key, ListOptions, Page } from 'synod:db'
import { checkOptions, checkType, kindOf } from './checks'
import { Invalid, StaleCursor } from './errors'
import type { Layout } from './keys'
import { type Hex, hexOf, LAST, readSpan, type Span } from './store'

const LIMIT_DEFAULT = 1000
const LIMIT_MAX = 10_000
const LIST_OPTIONS = ['prefix', 'from', 'to', 'reverse', 'limit', 'after']

/** The first byte of a cursor. With it, the cursor of an empty key is not empty. */
const UNMARKED = '01'
/** The mark of an Order follows this byte. */
const MARKED = '02'
const BASE64URL = { alphabet: 'base64url', omitPadding: true } as const

export interface Query extends Span {
  limit: number
  /** What its cursors begin with. */
  head: Hex
}

/** The order of an index or sum. That of a table's rows never changes, so it has none. */
export interface Order {
  mark: Hex
  /** Whether it has never changed. Only then can a cursor of 0.5.0, which has no mark, go on. */
  isFirst: boolean
}

export function queryOf(layout: Layout, options: ListOptions = {}, order?: Order): Query {
  checkOptions('list', options, LIST_OPTIONS)
  const { prefix, from, to, reverse = false, limit = LIMIT_DEFAULT, after } = options
  checkType('reverse', reverse, 'boolean')
  if (!Number.isInteger(limit) || limit < 1 || limit > LIMIT_MAX) {
    const given = typeof limit === 'number' ? limit : kindOf(limit)
    throw new Invalid(`The limit must be an integer from 1 to ${LIMIT_MAX}, not ${given}.`)
  }
  const start = prefix === undefined ? '' : layout.encode(prefix)
  const query = { from: start, to: start + LAST, reverse, limit, head: order ? MARKED + order.mark : UNMARKED }
  if (from !== undefined) query.from = boundOf(layout, start, from)
  if (to !== undefined) query.to = boundOf(layout, start, to)
  if (after === undefined || after === null || after === '') return query

  const position = positionOf(after, query.head, order)
  if (position === undefined || position < start || position >= start + LAST || !layout.isPosition(position)) {
    throw new Invalid('The cursor does not belong to this list. Use the cursor of its previous page.')
  }
  skipPast(query, layout, position)
  return query
}

/** A bound without the prefix would select all of its rows or none, and a job might then delete them all. */
function boundOf(layout: Layout, prefix: Hex, bound: Key): Hex {
  const encoded = layout.encode(bound)
  if (encoded < prefix || encoded >= prefix + LAST) {
    throw new Invalid('"from" and "to" must begin with the prefix, as in { prefix: [a], to: [a, b] }.')
  }
  return encoded
}

/** It only narrows the span, so the bounds may move between two pages, as those by the time do. */
export function skipPast(span: Span, layout: Layout, position: Hex): void {
  if (span.reverse) {
    if (position < span.to) span.to = position
    return
  }
  const next = layout.next(position)
  if (next > span.from) span.from = next
}

const base64Of = (hex: Hex): string => Uint8Array.fromHex(hex).toBase64(BASE64URL)

export const cursorOf = (query: Query, position: Hex): string => base64Of(query.head + position)

function positionOf(cursor: string, head: Hex, order: Order | undefined): Hex | undefined {
  const hex = decodeCursor(cursor)
  if (hex.startsWith(head)) return hex.slice(head.length)
  const isUnmarked = hex.startsWith(UNMARKED)
  if (isUnmarked && order?.isFirst) return hex.slice(UNMARKED.length)
  if (isUnmarked || hex.startsWith(MARKED)) throw new StaleCursor()
  return undefined
}

/** Returns '' for a text that cursorOf cannot have made. */
function decodeCursor(cursor: string): Hex {
  try {
    const hex = Uint8Array.fromBase64(cursor, BASE64URL).toHex()
    return base64Of(hex) === cursor ? hex : ''
  } catch {
    return ''
  }
}

export function readPage<Item>(map: KvMap, query: Query, itemOf: (entry: KvEntry) => Item): Page<Item> {
  const entries = readSpan(map, query, query.limit + 1)
  let cursor: string | undefined
  if (entries.length > query.limit) {
    entries.pop()
    cursor = cursorOf(query, hexOf(entries[query.limit - 1][0]))
  }
  return { items: entries.map(itemOf), cursor }
}

/** Takes a page whose items are JSON, and returns what JSON.stringify gives for the page of their values. */
export function joinPage({ items, cursor }: Page<string>): string {
  return `{"items":[${items.join(',')}]${cursor === undefined ? '' : `,"cursor":"${cursor}"`}}`
}
