// The constants that stand in for fields which a stored row lacks.
//
// No row is rewritten for them. So once a version has had a default, its rows depend on that value for ever: it is
// recorded, other code must not give it another value, and the upgrade from that version gets it.
import { checkObject, exactJSON } from './checks'
import { readJSON } from './store'

export type Defaults = Record<string, unknown>

interface Table {
  state: KvMap
  version: number
  defaults: Defaults
  defaultsJSON: string | undefined
}

export class ChangedDefault extends TypeError {}

/** Returns undefined if there are none. */
export function defaultsAsJSON(given: unknown): string | undefined {
  checkObject('defaults', given)
  const names = Object.keys(given)
  for (const name of names) {
    // An object puts a name such as "1" before all others, so it could not be appended to a row's JSON.
    if (!/^[A-Za-z_$][\w$]*$/.test(name) || name === '__proto__') {
      throw new TypeError(`defaults has the field "${name}". Use the name of a field of the row itself, not a path.`)
    }
    if ((given as Defaults)[name] === undefined) throw new TypeError(`The default of "${name}" is undefined.`)
  }
  return names.length > 0 ? exactJSON(given) : undefined
}

function isRecord(row: unknown): row is Defaults {
  if (typeof row !== 'object' || row === null) return false
  const prototype = Object.getPrototypeOf(row)
  return prototype === Object.prototype || prototype === null
}

/** Adds the missing fields to a row, and returns it. */
export function fill(row: unknown, defaults: Defaults): unknown {
  for (const name in defaults) {
    if (!isRecord(row)) break
    if (Object.hasOwn(row, name) && row[name] !== undefined) continue
    const value = defaults[name]
    row[name] = typeof value === 'object' ? JSON.parse(JSON.stringify(value)) : value
  }
  return row
}

/** The same for an object of the application, which must not change. */
export const filledCopy = (row: unknown, defaults: Defaults) => (isRecord(row) ? fill({ ...row }, defaults) : row)

/** They are not in the table's record, because a rollback to 0.6.0 would drop them there. */
const keyOf = (version: number) => ccf.strToBuf(`defaults:${version}`)

export function recordedDefaults(table: Table, version: number): Defaults {
  return readJSON<Defaults>(table.state, keyOf(version)) ?? {}
}

export function recordDefaults(table: Table): void {
  if (!table.defaultsJSON) return
  const recorded = recordedDefaults(table, table.version)
  const all = JSON.stringify({ ...recorded, ...table.defaults })
  if (all !== JSON.stringify(recorded)) table.state.set(keyOf(table.version), ccf.strToBuf(all))
}

export function refuseChangedDefault(table: Table): void {
  if (!table.defaultsJSON) return
  for (const [name, value] of Object.entries(recordedDefaults(table, table.version))) {
    if (!Object.hasOwn(table.defaults, name) || JSON.stringify(table.defaults[name]) === JSON.stringify(value)) continue
    throw new ChangedDefault(
      `The default of "${name}" has changed, and stored rows would change with it. ` +
        `Raise the table's version, and add upgrade[${table.version}], which gets each row with the old default.`,
    )
  }
}
