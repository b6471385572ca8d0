// Under another key than they were stored with, rows would not be found, and a write would add a second one.
import type { Definition } from './definition'
import { envelopeOf } from './envelope'
import { isChecked } from './findings'
import { textKeys } from './keys'
import { checkSameKey, convertRow, countsAs, hasOtherKey, OtherKey } from './row'
import { isKeyUnverified, notReady, type State } from './state'
import { bytesOf, type Hex, hexOf } from './store'

/** A list of fields is known to be new at once. A function's text also changes with the name of a variable. */
function isNewKey(table: Definition, state: State): boolean {
  return state.otherKey === true || (table.key.fields !== undefined && state.key !== table.keyFingerprint)
}

/** Other code may have stored rows that do not contain their keys. */
const mayBeForeign = (table: Definition, state: State) => state.key === undefined && table.layout === textKeys

/** Closes the table if a failing row shows that its key has changed, and not that its upgrade is faulty. */
export function noteOtherKey(table: Definition, state: State, stored: ArrayBuffer, error: unknown): void {
  if (!(error instanceof OtherKey) || state.otherKey || mayBeForeign(table, state)) return
  const upgraded = countsAs(table, envelopeOf(stored).version) < table.version
  if (upgraded && (state.key ?? table.keyFingerprint) === table.keyFingerprint) return
  state.otherKey = true
  state.unsaved ??= 'changed'
}

/** key is that of the row which the call is about. */
export function requireKey(table: Definition, state: State, key?: Hex): void {
  if (key !== undefined && isKeyUnverified(table, state)) {
    const keyBytes = bytesOf(key)
    verifyKey(table, state, keyBytes, table.rows.get(keyBytes))
  }
  const isNew = isNewKey(table, state)
  if (!isNew && (state.key === table.keyFingerprint || mayBeForeign(table, state))) return
  if (isChecked(table, state, key)) return
  if (isNew) throw notReady("The table's new key")
  checkFirstRow(table)
  // The records of 0.4.0 name no key, and its programs must go on without a job.
  if (state.key === undefined) return
  // A row that is found under its own key is right. That there is no such row, only the check can tell.
  if (key === undefined || keyOfStored(table, key) !== key) throw notReady("The table's new key")
}

/** No call may return, replace or delete a row that a changed helper gives another key. */
export function verifyKey(table: Definition, state: State, key: ArrayBuffer, value: ArrayBuffer | undefined): void {
  if (value && isKeyUnverified(table, state) && hasOtherKey(table, key, value)) throw notReady("The table's new key")
}

function checkFirstRow(table: Definition): void {
  const [first] = table.rows.range({ limit: 1 })
  if (!first) return
  let row: unknown
  try {
    row = convertRow(table, first[0], ccf.bufToStr(first[1]))
  } catch {
    return // It says nothing about the key, and the job reports it.
  }
  checkSameKey(table, hexOf(first[0]), row)
}

/** With a new key, a lookup can lead to a row that now has another one. Only delete may reach that row. */
export function refuseOtherRow(table: Definition, state: State, key: Hex): void {
  if (!isNewKey(table, state)) return
  const own = keyOfStored(table, key)
  if (own !== undefined && own !== key) throw notReady("The table's new key")
}

/** The key that the running code gives the row which is stored under a key. */
function keyOfStored(table: Definition, key: Hex): Hex | undefined {
  const keyBytes = bytesOf(key)
  const stored = table.rows.get(keyBytes)
  try {
    return stored && table.keyOf(convertRow(table, keyBytes, ccf.bufToStr(stored)))
  } catch {
    return undefined // It has no key at all, and a put may mend it.
  }
}
