// Writes of rows. All that can fail comes before the first write to the store, so a handler may catch any error.
import { atomic } from './atomic'
import { forgetMendedDuplicates } from './check'
import { exactJSON, kindOf } from './checks'
import { type Definition, idsOf } from './definition'
import { envelopeOf, type IndexShare, pack, type Shares } from './envelope'
import { Conflict, DbError, refuseNewer } from './errors'
import { forgetFaults, forgetValues, noteFutureTuples } from './findings'
import { checkUnique, exchangeEntries } from './indexes'
import { checkKeySize } from './keys'
import { endCursorsOfStaleRow } from './order'
import { inspectSchema } from './reread'
import { sharesOf } from './row'
import { refuseOtherRow, requireKey } from './rowkey'
import { Shards } from './shards'
import { leavePlace, loadState, noteWrite, refuseForeign, type State, saveState, verifyRow } from './state'
import { bytesOf, type Hex } from './store'

type Mode = 'insert' | 'put'

/** Writes the rows of one call, with one reading of the table's state. */
class Writer {
  private readonly shards: Shards
  private state: State | undefined

  constructor(
    private readonly table: Definition,
    private readonly mode: Mode,
  ) {
    this.shards = new Shards(table)
  }

  /** row is what json stands for. */
  write(row: unknown, json: string): void {
    const { table } = this
    const key = table.keyOf(row)
    const shares = sharesOf(table, row)
    const isFirst = this.state === undefined
    this.state ??= loadState(table)
    const { state } = this
    if (!state.visited || state.key !== table.keyFingerprint) {
      requireKey(table, state, key)
      refuseOtherRow(table, state, key)
    }
    const keyBytes = bytesOf(key)
    const old = table.rows.get(keyBytes)
    if (old && this.mode === 'insert') throw new Conflict('A row with this key exists already.')
    if (!old) checkKeySize(key) // Other code may have stored longer keys.
    const before = old && sharesToRemove(table, state, keyBytes, old)
    if (table.hasUniqueIndex) checkUnique(table, state, { key, old, before, after: shares })

    const value = state.plain ? ccf.strToBuf(json) : pack(table, shares, json)
    replaceRow(table, this.shards, key, keyBytes, value, before, shares)
    if (!state.visited) noteForJob(table, state, keyBytes, old, shares)
    if (!isFirst) return
    noteWrite(table, state)
    inspectSchema(table, state, json)
  }

  end(): void {
    this.shards.save()
    if (this.state) saveState(this.table, this.state)
  }
}

export function writeRow(table: Definition, input: unknown, mode: Mode): unknown {
  const json = exactJSON(table.validate(input))
  const row = JSON.parse(json)
  const writer = new Writer(table, mode)
  writer.write(row, json)
  writer.end()
  return row
}

export function writeRows(table: Definition, inputs: unknown, mode: Mode): void {
  if (!Array.isArray(inputs)) throw new TypeError(`${mode}Many needs an array of rows, not ${kindOf(inputs)}.`)
  atomic(() => {
    const writer = new Writer(table, mode)
    let i = 0
    try {
      for (; i < inputs.length; i++) {
        const row = table.validate(inputs[i])
        const json = exactJSON(row)
        // A function could tell a row from its JSON, for example by a property that is undefined.
        writer.write(table.hasFunctions ? JSON.parse(json) : row, json)
      }
    } catch (error) {
      if (error instanceof DbError) error.message = `Row ${i + 1} of ${inputs.length}: ${error.message}`
      throw error
    }
    writer.end()
  })
}

export function deleteRow(table: Definition, key: Hex): boolean {
  const state = loadState(table)
  requireKey(table, state, key)
  const keyBytes = bytesOf(key)
  const old = table.rows.get(keyBytes)
  if (!old) return false
  const before = sharesToRemove(table, state, keyBytes, old)
  const shards = new Shards(table)
  replaceRow(table, shards, key, keyBytes, undefined, before, {})
  shards.save()
  if (!state.visited) noteForJob(table, state, keyBytes, old, {})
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

/** The job may have checked the old row, and may never see the new one. */
function noteForJob(table: Definition, state: State, key: ArrayBuffer, old: ArrayBuffer | undefined, shares: Shares) {
  if (old) forgetValues(table, state, key, old)
  noteFutureTuples(table, state, key, shares)
  if (!old) return
  forgetMendedDuplicates(table, state, key, old)
  endCursorsOfStaleRow(table, state, key, old)
  if (table.rows.has(key)) return
  forgetFaults(table, key)
  leavePlace(table, key)
}

/** Stores a row, or deletes it if there is no value. It exchanges its shares, also in views that the code does not know. */
export function replaceRow(
  table: Definition,
  shards: Shards,
  key: Hex,
  keyBytes: ArrayBuffer,
  value: ArrayBuffer | undefined,
  before: Shares | undefined,
  after: Shares,
): void {
  const { indexes, sums } = idsOf(table, before, after)
  shards.exchange(sums, keyBytes, before, after)
  if (value) table.rows.set(keyBytes, value)
  else table.rows.delete(keyBytes)
  for (let i = 0; i < indexes.length; i++) {
    const id = indexes[i]
    exchangeEntries(table.mapOf(id), key, keyBytes, before?.[id] as IndexShare, after[id] as IndexShare)
  }
}
