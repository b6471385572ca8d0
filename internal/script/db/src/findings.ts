// What the check of a table has found. It has a map of its own, so that the check changes no row and no index.
//
// Writes only remove entries. So an entry only says where to look, and each reader verifies it at the row.
import type { Definition, View } from './definition'
import type { IndexShare } from './envelope'
import { SEPARATOR, spanOfTuple } from './keys'
import { readRow } from './row'
import type { State } from './state'
import { bytesOf, type Hex, hexOf, readSpan, type Span, scan } from './store'
import { encodeTuple } from './tuple'

/** The first byte of an entry's key. Each value is a row's key. */
export const FAILING = '01'
export const DUPLICATE = '02'
/** A tuple that a row will have in a unique index, once it is rewritten. */
const FUTURE_TUPLE = '03'

export type Fault = typeof FAILING | typeof DUPLICATE
export const FAULTS: Span = { from: FAILING, to: FUTURE_TUPLE }

export function noteFault(table: Definition, fault: Fault, key: ArrayBuffer): void {
  table.findings.set(bytesOf(fault + hexOf(key)), key)
}

const futureTuples = (view: View): Hex => FUTURE_TUPLE + encodeTuple(view.id)

const futureEntry = (view: View, tuple: Hex, key: ArrayBuffer) =>
  bytesOf(futureTuples(view) + tuple + SEPARATOR + hexOf(key))

/** Returns about how many bytes it has written. */
export function noteFutureTuple(table: Definition, view: View, tuple: Hex, key: ArrayBuffer): number {
  table.findings.set(futureEntry(view, tuple, key), key)
  return tuple.length / 2 + 2 * key.byteLength
}

/** Call it when a row was replaced or deleted. Else each search for its tuple would read all mended duplicates. */
export function forgetFutureTuples(table: Definition, state: State, key: ArrayBuffer, old: ArrayBuffer): void {
  if (state.visited) return
  for (const view of table.views) {
    if (!view.unique || state.views[view.id].status !== 'building') continue
    for (const tuple of tuplesOf(table, view, key, old)) table.findings.delete(futureEntry(view, tuple, key))
  }
}

/**
 * Whether the check has established each row's key and unique tuples. A failing row has none, so while there is
 * one, only the calls that mend such a row may go on.
 */
export function isChecked(table: Definition, state: State, key?: Hex): boolean {
  if (!state.checked) return false
  if (readSpan(table.findings, { from: FAILING, to: DUPLICATE }, 1).length === 0) return true
  return key !== undefined && [FAILING, DUPLICATE].some(fault => table.findings.has(bytesOf(fault + key)))
}

/** The tuples that the running code gives a stored row: none if that fails. */
export function tuplesOf(table: Definition, view: View, key: ArrayBuffer, value: ArrayBuffer | undefined): IndexShare {
  try {
    return (value && (view.shareOf(readRow(table, key, value)) as IndexShare)) ?? []
  } catch {
    // The check reports this exception. Here it would prevent the write that mends the row.
    return []
  }
}

/** The keys of the rows that have a tuple under the running code. It is complete only after the check. */
export function* holdersOf(table: Definition, view: View, tuple: Hex): Generator<ArrayBuffer> {
  const indexed = scan(table.mapOf(view.id), spanOfTuple(tuple))
  const future = scan(table.findings, spanOfTuple(futureTuples(view) + tuple))
  for (const entries of [indexed, future]) {
    for (const [, key] of entries) {
      if (tuplesOf(table, view, key, table.rows.get(key)).includes(tuple)) yield key
    }
  }
}

export function otherHolder(table: Definition, view: View, tuple: Hex, key: Hex): ArrayBuffer | undefined {
  for (const holder of holdersOf(table, view, tuple)) {
    if (hexOf(holder) !== key) return holder
  }
  return undefined
}
