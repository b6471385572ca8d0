// Calls of the node's helpers, which do the work for each row in Go; see engine.d.ts.
import type { Page } from 'synod:db'
import { exactJSON } from './checks'
import type { Definition } from './definition'
import type { Shares } from './envelope'
import { cursorOf, type Query } from './page'
import { SumTooLarge } from './shards'
import type { Hex } from './store'

/**
 * Stores a row, or deletes it if there is no JSON. It exchanges its shares, also in views that the code does not know.
 * The job's rewrite gives the version that the row counted as. Returns the size of what it has stored.
 */
export function storeRow(table: Definition, key: Hex, json: string | undefined, shares: Shares, from?: number): number {
  return sizeOf(ccf.rows1.store(table.described.text, key, json, exactJSON(shares), from))
}

/** Changes copies of the sums among the findings, as the row's rewrite will change the sums. Returns their size. */
export function tryShares(table: Definition, key: Hex, shares: Shares): number {
  return sizeOf(ccf.rows1.trial(table.described.text, key, exactJSON(shares)))
}

function sizeOf(size: number | undefined): number {
  if (size === undefined) throw new SumTooLarge()
  return size
}

/**
 * Reads a page of the table, or of the index with an ID. Its only item is the JSON of all its rows, with commas between
 * them. Returns undefined if a row needs an upgrade, or is of other code.
 */
export function readUsualPage(table: Definition, index: string, query: Query): Page<string> | undefined {
  const found = ccf.rows1.page(table.described.text, index, query.from, query.to, query.reverse === true, query.limit)
  if (!found) return undefined
  return {
    items: found[0] === '' ? [] : [found[0]],
    cursor: found[1] === undefined ? undefined : cursorOf(query, found[1]),
  }
}

export function parsePage(page: Page<string> | undefined): Page<unknown> | undefined {
  return page && { items: JSON.parse(`[${page.items[0] ?? ''}]`), cursor: page.cursor }
}
