// Indexes. An entry's key is the tuple, SEPARATOR and the row's key. Its value is the row's key.
import type { Index } from 'synod:db'
import { unary } from './checks'
import type { Definition, View } from './definition'
import { envelopeOf, type IndexShare, type Shares, sameShare, unpackRow, versionOf } from './envelope'
import { Conflict, foreignWrite } from './errors'
import { indexKeys, SEPARATOR, spanOfTuple } from './keys'
import { type Query, queryOf, readPage } from './page'
import { readRow } from './row'
import { isStale } from './stale'
import { isReady, loadPlace, loadState, notReady, requireReady, type State, setStatus, viewsWith } from './state'
import { bytesOf, type Hex, hexOf, LAST, readSpan, type Write } from './store'
import { encodeTuple } from './tuple'

/** How many entries one step of the job searches for duplicates. */
const STEP_ENTRIES = 1000
/** How many stale entries with its tuple a write looks past. The job finds a duplicate behind them. */
const HOLDERS_MAX = 8

export function openIndex(table: Definition, view: View): Index<unknown> {
  const map = table.mapOf(view.id)
  const read = (query: Query) => {
    const unverified = requireReady(table, view) === 'unverified'
    return readPage(map, query, entry => {
      const key = entry[1]
      const value = indexedValue(table, key)
      const row = unpackRow(table.head, ccf.bufToStr(value)) ?? readOlderRow(table, key, value)
      if (unverified && !sameShare(view.shareOf(row), envelopeOf(value).shares[view.id])) throw notReady(view)
      return row
    })
  }
  return {
    get ready() {
      return isReady(table, view)
    },
    list: unary(options => read(queryOf(indexKeys, options))),
    get: unary(key => {
      if (!view.unique) throw new TypeError(`${view.id} is not unique, so it has no get. Use list with a prefix.`)
      return read({ ...spanOfTuple(encodeTuple(key)), limit: 1 }).items[0]
    }),
    duplicates() {
      if (indexToSearch(table, loadState(table)) !== view) return []
      const { groups } = searchDuplicates(table, view)
      return groups.map(keys => keys.map(key => readRow(table, key, indexedValue(table, key))))
    },
  }
}

function indexedValue(table: Definition, key: ArrayBuffer): ArrayBuffer {
  const value = table.rows.get(key)
  if (!value) throw foreignWrite()
  return value
}

/** An index never leads to a row without an envelope, unless other code has replaced the row. */
function readOlderRow(table: Definition, key: ArrayBuffer, value: ArrayBuffer): unknown {
  if (versionOf(ccf.bufToStr(value)) === 0) throw foreignWrite()
  return readRow(table, key, value)
}

function without(tuples: IndexShare = [], others?: IndexShare): IndexShare {
  if (!others) return tuples
  const known = new Set(others)
  return tuples.filter(tuple => !known.has(tuple))
}

export function planEntries(
  writes: Write[],
  map: KvMap,
  key: Hex,
  keyBytes: ArrayBuffer,
  before?: IndexShare,
  after?: IndexShare,
): void {
  if (before) {
    for (const tuple of without(before, after))
      writes.push({ map, key: bytesOf(tuple + SEPARATOR + key), value: undefined })
  }
  for (const tuple of without(after, before))
    writes.push({ map, key: bytesOf(tuple + SEPARATOR + key), value: keyBytes })
}

export function checkUnique(table: Definition, state: State, before: Shares, after: Shares): void {
  for (const view of table.views) {
    if (!view.unique) continue
    for (const tuple of without(after[view.id] as IndexShare, before[view.id] as IndexShare)) {
      checkFree(table, state, view, tuple)
    }
  }
}

function checkFree(table: Definition, state: State, view: View, tuple: Hex): void {
  for (const [, holder] of readSpan(table.mapOf(view.id), spanOfTuple(tuple), HOLDERS_MAX)) {
    const stale = !state.visited && isStale(table, view, holder, indexedValue(table, holder))
    if (!stale) throw new Conflict(`Another row has the same key in the unique index ${view.id}.`)
    setStatus(state, view, 'building')
  }
}

/**
 * The unique index that the job now searches for duplicates. It does so only when all rows have
 * their entries: from then on, checkUnique prevents new ones.
 */
export function indexToSearch(table: Definition, state: State): View | undefined {
  return state.visited ? viewsWith(table, state, 'building')[0] : undefined
}

/** Searches from the job's place. Each group has the keys of rows. The next step begins with the last entry. */
export function searchDuplicates(table: Definition, view: View): { groups: ArrayBuffer[][]; next: Hex | undefined } {
  const entries = readSpan(table.mapOf(view.id), { from: loadPlace(table), to: LAST }, STEP_ENTRIES)
  const byTuple = Map.groupBy(entries, ([entry, key]) => hexOf(entry.slice(0, entry.byteLength - key.byteLength)))
  const shared = [...byTuple.values()].filter(group => group.length > 1)
  return {
    groups: shared.map(group => group.map(([, key]) => key)),
    next: entries.length === STEP_ENTRIES ? hexOf(entries[STEP_ENTRIES - 1][0]) : undefined,
  }
}
