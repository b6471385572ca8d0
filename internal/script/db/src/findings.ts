// What the check of a table has found. It has a map of its own, so that the check changes no row and no index.
//
// Rows change after the check has seen them. So an entry only says where to look, and each reader verifies it at the row.
import { type Definition, SUM, type View } from './definition'
import { envelopeOf, type IndexShare, type Shares } from './envelope'
import { SEPARATOR, spanOfTuple } from './keys'
import { readRow } from './row'
import { loadProgress, notReady, type State } from './state'
import { bytesOf, type Hex, hexOf, LAST, readSpan, type Span, scan } from './store'
import { encodeTuple } from './tuple'

/** The first byte of an entry's key. Each value is a row's key, except for FUTURE_SHARD. */
export const FAILING = '01'
export const DUPLICATE = '02'
/** A tuple that the running code gives a row in a unique index that is not ready. */
const FUTURE_TUPLE = '03'
/** A shard of a sum, as it will be when the rows up to the check's place are rewritten. */
export const FUTURE_SHARD = '04'
/** A row whose rewrite would make such a shard too large. */
export const TOO_LARGE = '05'

/** So many findings of an earlier check may a delete remove. */
const CLEARED_AT_ONCE = 1000

export type Fault = typeof FAILING | typeof DUPLICATE
export const FAULTS: Span = { from: FAILING, to: FUTURE_TUPLE }
export const FUTURE_SHARDS: Span = { from: FUTURE_SHARD, to: TOO_LARGE }

export const entryOf = (kind: Hex, key: ArrayBuffer) => bytesOf(kind + hexOf(key))

export function noteFault(table: Definition, fault: Fault | typeof TOO_LARGE, key: ArrayBuffer): void {
  table.findings.set(entryOf(fault, key), key)
}

const futureTuples = (view: View): Hex => FUTURE_TUPLE + encodeTuple(view.id)

const futureEntry = (view: View, tuple: Hex, key: ArrayBuffer) =>
  bytesOf(futureTuples(view) + tuple + SEPARATOR + hexOf(key))

export const isUniqueAndBuilding = (state: State, view: View) =>
  view.unique && state.views[view.id].status === 'building'

/** Call it for each row that is checked or written. Returns about how many bytes it has written. */
export function noteFutureTuples(table: Definition, state: State, key: ArrayBuffer, shares: Shares): number {
  if (!table.hasUniqueIndex) return 0
  let bytes = 0
  for (const view of table.views) {
    if (!isUniqueAndBuilding(state, view)) continue
    for (const tuple of (shares[view.id] as IndexShare | undefined) ?? []) {
      bytes += noteFutureTuple(table, view, tuple, key)
    }
  }
  return bytes
}

export function noteFutureTuple(table: Definition, view: View, tuple: Hex, key: ArrayBuffer): number {
  table.findings.set(futureEntry(view, tuple, key), key)
  return tuple.length / 2 + 2 * key.byteLength
}

/** Call it when a row was replaced or deleted. Its values must not stay in the store while the job waits. */
export function forgetValues(table: Definition, state: State, key: ArrayBuffer, old: ArrayBuffer): void {
  const { shares } = envelopeOf(old)
  for (const id in shares) {
    if (id.startsWith(SUM)) forgetFutureShards(table, id, shares[id]![0])
  }
  for (const view of table.views) {
    const isSum = view.id.startsWith(SUM)
    if (!isSum && !view.unique) continue
    const isBuilding = state.views[view.id].status === 'building'
    const share = isBuilding ? tuplesOf(table, view, key, old) : ((shares[view.id] as IndexShare | undefined) ?? [])
    if (!isSum) for (const tuple of share) forget(table, futureEntry(view, tuple, key))
    else if (isBuilding && share.length > 0) forgetFutureShards(table, view.id, share[0])
  }
}

/**
 * Nothing tells whether the check has added the row, so the whole group goes. The check may then miss that the group
 * gets too large. The rewrite notices that, and begins another check.
 */
function forgetFutureShards(table: Definition, id: string, group: Hex): void {
  const shards = spanOfTuple(FUTURE_SHARD + encodeTuple(id) + group)
  for (const [entry] of scan(table.findings, shards)) table.findings.delete(entry)
}

/**
 * Until the job begins its check, the findings are those of other code. The running code cannot tell which of them have
 * a row's values, so a delete must remove them all. If they are too many, it waits for the job.
 */
export function earlierFindings(table: Definition, state: State): KvEntry[] {
  if (state.visited || loadProgress(table, state).phase !== 'prepare') return []
  const found = readSpan(table.findings, { from: '', to: LAST }, CLEARED_AT_ONCE + 1)
  if (found.length > CLEARED_AT_ONCE) throw notReady('A delete')
  return found
}

/** Call it when a row was deleted. */
export function forgetFaults(table: Definition, key: ArrayBuffer): void {
  for (const kind of [FAILING, DUPLICATE, TOO_LARGE]) forget(table, entryOf(kind, key))
}

function forget({ findings }: Definition, entry: ArrayBuffer): void {
  if (findings.has(entry)) findings.delete(entry)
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

/** The keys of the rows that have a tuple under the running code, some twice. It is complete only after the check. */
export function* holdersOf(table: Definition, view: View, tuple: Hex): Generator<ArrayBuffer> {
  const indexed = scan(table.mapOf(view.id), spanOfTuple(tuple))
  const future = scan(table.findings, spanOfTuple(futureTuples(view) + tuple))
  const holds = (key: ArrayBuffer) => tuplesOf(table, view, key, table.rows.get(key)).includes(tuple)
  let outdated = 0
  for (const [, key] of indexed) {
    if (holds(key)) yield key
    else outdated++
    // An index that has served as unique has at most one. Any other has been building since the deployment,
    // so the findings have all of its rows.
    if (outdated > 1) break
  }
  for (const [, key] of future) {
    if (holds(key)) yield key
  }
}

export function otherHolder(table: Definition, view: View, tuple: Hex, key: Hex): ArrayBuffer | undefined {
  for (const holder of holdersOf(table, view, tuple)) {
    if (hexOf(holder) !== key) return holder
  }
  return undefined
}
