// Writes of rows. All that can fail comes before the first write to the store, so a handler may catch any error.
import { atomic, refuseUnprotectedWrite } from './atomic'
import { forgetMendedDuplicates } from './check'
import { exactJSON, kindOf } from './checks'
import type { Definition } from './definition'
import { envelopeOf, type Shares } from './envelope'
import { Conflict, DbError, refuseNewer } from './errors'
import { earlierFindings, forgetFaults, forgetValues, noteFutureTuples } from './findings'
import { storeRow } from './helpers'
import { checkUnique } from './indexes'
import { checkKeySize } from './keys'
import { endCursorsOfStaleRow } from './order'
import { inspectSchema } from './reread'
import { sharesOf } from './row'
import { refuseOtherRow, requireKey } from './rowkey'
import { leavePlace, loadState, noteWrite, refuseForeign, type State, saveState, verifyRow } from './state'
import { bytesOf, type Hex } from './store'

type Mode = 'insert' | 'put'

/** So many rows of a call wait as JSON for the node. */
const ROWS_AT_ONCE = 100

export function writeRow(table: Definition, input: unknown, mode: Mode): unknown {
  refuseUnprotectedWrite()
  const json = exactJSON(table.validate(input))
  const row = JSON.parse(json)
  const state = loadState(table)
  if (writeUsual(table, state, [json], mode) === 0) judgeAndWrite(table, state, row, json, mode)
  inspectSchema(table, state, json)
  saveState(table, state)
  return row
}

export function writeRows(table: Definition, inputs: unknown, mode: Mode): void {
  if (!Array.isArray(inputs)) throw new TypeError(`${mode}Many needs an array of rows, not ${kindOf(inputs)}.`)
  refuseUnprotectedWrite()
  if (inputs.length === 0) return
  atomic(() => {
    const state = loadState(table)
    const { validate } = table
    let at = 0
    try {
      for (let first = 0; first < inputs.length; first += ROWS_AT_ONCE) {
        const end = Math.min(first + ROWS_AT_ONCE, inputs.length)
        const jsons: string[] = []
        for (at = first; at < end; at++) jsons[at - first] = exactJSON(validate(inputs[at]))
        for (at = first + writeUsual(table, state, jsons, mode); at < end; at++) {
          judgeAndWrite(table, state, JSON.parse(jsons[at - first]), jsons[at - first], mode)
        }
        if (first === 0) inspectSchema(table, state, jsons[0])
      }
    } catch (error) {
      if (error instanceof DbError) error.message = `Row ${at + 1} of ${inputs.length}: ${error.message}`
      throw error
    }
    saveState(table, state)
  })
}

/** Once the table's job has ended, the node writes rows up to the first that it may not. Returns how many. */
function writeUsual(table: Definition, state: State, jsons: string[], mode: Mode): number {
  if (!state.visited || state.plain || state.key !== table.keyFingerprint) return 0
  const { text, compute } = table.described
  const written = ccf.rows1.write(text, jsons, mode === 'put', compute)
  if (written > 0) noteWrite(table, state)
  return written
}

/** row is what json stands for. */
function judgeAndWrite(table: Definition, state: State, row: unknown, json: string, mode: Mode): void {
  const key = table.keyOf(row)
  const shares = sharesOf(table, row)
  if (!state.visited || state.key !== table.keyFingerprint) {
    requireKey(table, state, key)
    refuseOtherRow(table, state, key)
  }
  const keyBytes = bytesOf(key)
  const old = table.rows.get(keyBytes)
  if (old && mode === 'insert') throw new Conflict('A row with this key exists already.')
  if (!old) checkKeySize(key) // Other code may have stored longer keys.
  const before = old && checkRemovable(table, state, keyBytes, old)
  if (table.hasUniqueIndex) checkUnique(table, state, { key, old, before, after: shares })

  if (state.plain) table.rows.set(keyBytes, ccf.strToBuf(json))
  else storeRow(table, key, json, shares)
  if (!state.visited) noteForJob(table, state, keyBytes, old, shares)
  noteWrite(table, state)
}

export function deleteRow(table: Definition, key: Hex): boolean {
  refuseUnprotectedWrite()
  const state = loadState(table)
  requireKey(table, state, key)
  const keyBytes = bytesOf(key)
  const old = table.rows.get(keyBytes)
  if (!old) return false
  checkRemovable(table, state, keyBytes, old)
  const earlier = earlierFindings(table, state)
  storeRow(table, key, undefined, {})
  for (const [entry] of earlier) table.findings.delete(entry)
  if (!state.visited) noteForJob(table, state, keyBytes, old, {})
  saveState(table, state)
  return true
}

/** Returns the row's stored shares. */
function checkRemovable(table: Definition, state: State, key: ArrayBuffer, old: ArrayBuffer): Shares {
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
