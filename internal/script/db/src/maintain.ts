// The job of a table. It visits all rows, and then searches each new unique index for duplicates.
import type { Definition, View } from './definition'
import { envelopeOf, pack, sameShare } from './envelope'
import { Conflict } from './errors'
import { indexToSearch, searchDuplicates } from './indexes'
import { checkSameKey, countsAs, readRow, sharesOf } from './row'
import { loadPlace, loadState, refuseForeign, type State, savePlace, saveState, setStatus } from './state'
import { type Hex, hexOf, LAST, scan } from './store'
import { replaceRow } from './write'

const STEP_ROWS = 100
/** Of rows that are read and written. Envelopes count, so this also bounds the entries of indexes. */
const STEP_BYTES = 128 << 10

export function needsMaintenance(table: Definition, state = loadState(table)): boolean {
  // Until a changed state is saved, each request checks the sample again.
  return state.unsaved === 'changed' || !state.visited || indexToSearch(table, state) !== undefined
}

/** Runs one step, and returns whether another is needed. */
export function maintain(table: Definition): boolean {
  const state = loadState(table)
  if (!needsMaintenance(table, state)) return false
  saveState(table, state)
  const index = indexToSearch(table, state)
  if (state.visited && !index) return false
  const place = index ? proveUnique(table, state, index) : visitRows(table, state)
  savePlace(table, place)
  saveState(table, state)
  return needsMaintenance(table, state)
}

function visitRows(table: Definition, state: State): Hex | undefined {
  let rows = 0
  let bytes = 0
  for (const [key, value] of scan(table.rows, { from: loadPlace(table), to: LAST })) {
    // The step also ends when it has closed a view, because the failure of a later row would undo that.
    if (rows === STEP_ROWS || bytes >= STEP_BYTES || state.unsaved) return hexOf(key)
    rows++
    bytes += value.byteLength + visitRow(table, state, key, value)
  }
  for (const view of table.views) {
    const mayHaveDuplicates = view.unique && state.views[view.id].status === 'building'
    if (!mayHaveDuplicates) setStatus(state, view, 'ready')
  }
  state.visited = true
  state.version = table.version
  state.unsaved = 'changed'
  return undefined
}

/** Gives a row the code's version and shares. Returns the size of what it has stored. */
function visitRow(table: Definition, state: State, keyBytes: ArrayBuffer, stored: ArrayBuffer): number {
  const key = hexOf(keyBytes)
  const old = envelopeOf(stored)
  refuseForeign(state, old.version)
  const row = readRow(table, keyBytes, stored)
  const json = JSON.stringify(row) // before an index's function can change the row
  const upgraded = countsAs(table, old.version) !== table.version
  if (!upgraded) checkSameKey(table, key, row)
  const shares = sharesOf(table, row)
  const stale = table.views.filter(view => !sameShare(old.shares[view.id], shares[view.id]))
  const dropped = Object.keys(old.shares).some(id => !(id in shares))
  const needsEnvelope = old.version === 0 && table.views.length > 0
  if (!upgraded && !dropped && !needsEnvelope && stale.length === 0) return 0

  const writtenAt = old.writtenAt ?? table.rows.getVersionOfPreviousWrite(keyBytes)
  const value = pack(table.head, shares, json, writtenAt)
  replaceRow(table, { key, keyBytes, value, before: old.shares, after: shares })
  for (const view of stale) setStatus(state, view, 'building')
  return value.byteLength
}

function proveUnique(table: Definition, state: State, index: View): Hex | undefined {
  const { groups, next } = searchDuplicates(table, index)
  if (groups.length > 0) {
    throw new Conflict(`Rows have the same key in the new unique index. Change those of ${index.id}.duplicates().`)
  }
  if (next === undefined) setStatus(state, index, 'ready')
  return next
}
