// Writes of rows. All that can fail comes before the first write to the store, so a handler may catch any error.
import { forgetMendedDuplicates } from './check'
import { exactJSON } from './checks'
import { type Definition, INDEX } from './definition'
import { envelopeOf, type IndexShare, pack, type Share, type Shares, type SumShare, sameShare } from './envelope'
import { Conflict, refuseNewer } from './errors'
import { forgetFutureTuples, noteFutureTuples } from './findings'
import { checkUnique, planEntries } from './indexes'
import { checkKeySize } from './keys'
import { inspectSchema } from './reread'
import { sharesOf } from './row'
import { refuseOtherRow, requireKey } from './rowkey'
import { loadState, noteWrite, refuseForeign, type State, saveState, verifyRow } from './state'
import { applyWrites, bytesOf, type Hex, type Write } from './store'
import { planShards } from './sums'

export function writeRow(table: Definition, input: unknown, mode: 'insert' | 'put'): unknown {
  const json = exactJSON(table.validate(input))
  const row = JSON.parse(json)
  const key = table.keyOf(row)
  const shares = sharesOf(table, row)

  const state = loadState(table)
  requireKey(table, state, key)
  refuseOtherRow(table, state, key)
  const keyBytes = bytesOf(key)
  const old = table.rows.get(keyBytes)
  if (old && mode === 'insert') throw new Conflict('A row with this key exists already.')
  if (!old) checkKeySize(key) // Other code may have stored longer keys.
  const before = old ? sharesToRemove(table, state, keyBytes, old) : {}
  checkUnique(table, state, { key, old, before, after: shares })

  const value = state.plain ? ccf.strToBuf(json) : pack(table.head, shares, json)
  replaceRow(table, { key, keyBytes, value, before, after: shares })
  if (old) forgetFutureTuples(table, state, keyBytes, old)
  if (!state.visited) noteFutureTuples(table, state, keyBytes, shares)
  if (old) forgetMendedDuplicates(table, state, keyBytes, old)
  noteWrite(table, state)
  inspectSchema(table, state, json)
  saveState(table, state)
  return row
}

export function deleteRow(table: Definition, key: Hex): boolean {
  const state = loadState(table)
  requireKey(table, state, key)
  const keyBytes = bytesOf(key)
  const old = table.rows.get(keyBytes)
  if (!old) return false
  const before = sharesToRemove(table, state, keyBytes, old)
  replaceRow(table, { key, keyBytes, value: undefined, before, after: {} })
  forgetFutureTuples(table, state, keyBytes, old)
  forgetMendedDuplicates(table, state, keyBytes, old)
  saveState(table, state)
  return true
}

function sharesToRemove(table: Definition, state: State, key: ArrayBuffer, old: ArrayBuffer): Shares {
  const { version, shares } = envelopeOf(old)
  refuseNewer(version, table.version)
  refuseForeign(state, version)
  verifyRow(table, state, key, old)
  return shares
}

interface Replacement {
  key: Hex
  keyBytes: ArrayBuffer
  value: ArrayBuffer | undefined
  before: Shares
  after: Shares
}

/** Stores or deletes a row, and exchanges its shares, also in views that the code does not know. */
export function replaceRow(table: Definition, { key, keyBytes, value, before, after }: Replacement): void {
  const writes: Write[] = [{ map: table.rows, key: keyBytes, value }]
  const exchange = (id: string, was: Share | undefined, is: Share | undefined) => {
    if (sameShare(was, is)) return
    if (id.startsWith(INDEX)) planEntries(writes, table.mapOf(id), key, keyBytes, was as IndexShare, is as IndexShare)
    else planShards(writes, table.mapOf(id), keyBytes, was as SumShare, is as SumShare)
  }
  for (const id in after) exchange(id, before[id], after[id])
  for (const id in before) {
    if (!(id in after)) exchange(id, before[id], undefined)
  }
  applyWrites(writes)
}
