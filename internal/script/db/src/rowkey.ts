// Under another key than they were stored with, rows would not be found, and a write would add a second one.
import type { Definition } from './definition'
import { isChecked } from './findings'
import { textKeys } from './keys'
import { checkSameKey, convertRow } from './row'
import { notReady, type State } from './state'
import { bytesOf, type Hex, hexOf } from './store'

/** key is that of the row which the call is about. */
export function requireKey(table: Definition, state: State, key?: Hex): void {
  if (state.key === table.keyFingerprint || isChecked(table, state, key)) return
  if (table.key.fields) throw notReady("The table's new key")
  // Other code may have stored rows that do not contain their keys.
  if (state.key === undefined && table.layout === textKeys) return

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

/** With a new list of fields, a key can lead to a row that now has another one. Only delete may reach that row. */
export function refuseOtherRow(table: Definition, state: State, key: Hex): void {
  if (state.key === table.keyFingerprint || !table.key.fields) return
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
