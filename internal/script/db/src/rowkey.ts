// Under another key than they were stored with, rows would not be found, and a write would add a second one.
import type { Definition } from './definition'
import { envelopeOf } from './envelope'
import { isChecked } from './findings'
import { textKeys } from './keys'
import { checkSameKey, convertRow, countsAs, OtherKey } from './row'
import { notReady, type State } from './state'
import { bytesOf, type Hex, hexOf } from './store'

/** A list of fields is known to be new at once. That a function has changed, only the check can find. */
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
  const isNew = isNewKey(table, state)
  if (!isNew && (state.key === table.keyFingerprint || mayBeForeign(table, state))) return
  if (isChecked(table, state, key)) return
  if (isNew) throw notReady("The table's new key")

  // The text of a function changes with the name of a variable, and that must not close a table.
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
  const keyBytes = bytesOf(key)
  const stored = table.rows.get(keyBytes)
  if (!stored) return
  let own: Hex
  try {
    own = table.keyOf(convertRow(table, keyBytes, ccf.bufToStr(stored)))
  } catch {
    return // It has no key at all, and a put may mend it.
  }
  if (own !== key) throw notReady("The table's new key")
}
