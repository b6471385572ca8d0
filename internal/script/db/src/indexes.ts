// Indexes. An entry's key is the tuple, SEPARATOR and the row's key. Its value is the row's key.
import type { Index, ListOptions } from 'synod:db'
import { checkedList, checkMiss } from './bounds'
import { listDuplicates } from './check'
import { unary } from './checks'
import { fill } from './defaults'
import type { Definition, View } from './definition'
import { envelopeOf, type IndexShare, type Shares, sameShare, unpackRow, versionOf } from './envelope'
import { Conflict, foreignWrite } from './errors'
import { isChecked, otherHolder, tuplesOf } from './findings'
import { parsePage, readUsualPage } from './helpers'
import { indexKeys, spanOfTuple } from './keys'
import { orderOf } from './order'
import { joinPage, type Query, queryOf, readPage } from './page'
import { readRow } from './row'
import { isReady, notReady, requireReady, type State } from './state'
import { bytesOf, type Hex, readSpan } from './store'
import { encodeTuple } from './tuple'

export function openIndex(table: Definition, view: View): Index<unknown> {
  const map = table.mapOf(view.id)
  const keyed = { map, fields: view.selectors[0].fields }
  const { head } = table
  const rowOf = ([, key]: KvEntry, isUnverified: boolean) => {
    const value = indexedValue(table, key)
    const row = fill(unpackRow(head, ccf.bufToStr(value)) ?? readOlderRow(table, key, value), table.defaults)
    if (isUnverified && !sameShare(view.shareOf(row), envelopeOf(value).shares[view.id])) throw notReady(view.id)
    return row
  }
  const read = (query: Query) => {
    const isUnverified = requireReady(table, view) === 'unverified'
    const usual = isUnverified ? undefined : parsePage(readUsualPage(table, view.id, query))
    return usual ?? readPage(map, query, entry => rowOf(entry, isUnverified))
  }
  const readAsJSON = (query: Query) => {
    const isUnverified = requireReady(table, view) === 'unverified'
    const usual = isUnverified ? undefined : readUsualPage(table, view.id, query)
    return usual ?? readPage(map, query, entry => JSON.stringify(rowOf(entry, isUnverified)))
  }
  const queryFor = (options: ListOptions | undefined) => queryOf(indexKeys, options, orderOf(table, view))
  return {
    get ready() {
      return isReady(table, view)
    },
    list: unary(options => checkedList(keyed, options, () => read(queryFor(options)))),
    listJSON: unary(options => joinPage(checkedList(keyed, options, () => readAsJSON(queryFor(options))))),
    get: unary(key => {
      if (!view.unique) throw new TypeError(`${view.id} is not unique, so it has no get. Use list with a prefix.`)
      const { items } = read({ ...spanOfTuple(encodeTuple(key)), limit: 1, head: '' })
      if (items.length === 0) checkMiss(keyed, key)
      return items[0]
    }),
    duplicates: () => (view.unique ? listDuplicates(table, view) : []),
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

/** old is the row that is replaced, and before has its stored shares. */
export function checkUnique(
  table: Definition,
  state: State,
  { key, old, before, after }: { key: Hex; old: ArrayBuffer | undefined; before?: Shares; after: Shares },
): void {
  for (const view of table.views) {
    if (!view.unique) continue
    // A row that keeps its tuple adds no duplicate. During a rebuild, the stored share may have another meaning.
    const building = state.views[view.id].status === 'building'
    const kept = building ? tuplesOf(table, view, bytesOf(key), old) : (before?.[view.id] as IndexShare)
    for (const tuple of without(after[view.id] as IndexShare, kept)) checkFree(table, state, view, tuple, key)
  }
}

function checkFree(table: Definition, state: State, view: View, tuple: Hex, key: Hex): void {
  const { status } = state.views[view.id]
  if (status !== 'building' && readSpan(table.mapOf(view.id), spanOfTuple(tuple), 1).length === 0) return
  if (status === 'ready' || otherHolder(table, view, tuple, key)) {
    throw new Conflict(`Another row has the same key in the unique index ${view.id}.`)
  }
  // A row that the check has not seen may have the tuple.
  if (!isChecked(table, state, key)) throw notReady(view.id)
}
