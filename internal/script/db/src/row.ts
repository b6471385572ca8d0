// Reads of rows, and upgrades.
import { exactJSON } from './checks'
import { type Defaults, fill, recordedDefaults } from './defaults'
import type { Definition } from './definition'
import { headOf, type Shares, unpackRow, versionOf } from './envelope'
import { Invalid, refuseNewer } from './errors'
import { type Hex, hexOf } from './store'

/** The version that a row counts as. */
export const countsAs = (table: Definition, version: number) => (version === 0 && !table.upgrade[0] ? 1 : version)

/**
 * Returns a row in the version of the code. With withSchema, the schema must accept a row that was upgraded.
 * Reads of 0.4.0 did not ask it, so that is the default only for a key of fields.
 */
export function readRow(
  table: Definition,
  key: ArrayBuffer,
  value: ArrayBuffer,
  withSchema = table.key.fields !== undefined,
): unknown {
  const stored = ccf.bufToStr(value)
  const current = unpackRow(table.head, stored)
  if (current !== undefined) return fill(current, table.defaults)
  const row = convertRow(table, key, stored)
  if (countsAs(table, versionOf(stored)) === table.version) return row
  checkSameKey(table, hexOf(key), row)
  // The schema gets a copy, and its output is dropped: one that converts its input would convert the row twice.
  if (withSchema && table.hasSchema) asUpgrade(() => table.validate(JSON.parse(JSON.stringify(row))))
  return row
}

/** Runs the upgrades that a stored row needs, and does not judge the result. */
export function convertRow(table: Definition, key: ArrayBuffer, stored: string): unknown {
  const storedVersion = versionOf(stored)
  refuseNewer(storedVersion, table.version)
  let row = storedRow(stored)
  for (let version = countsAs(table, storedVersion); version < table.version; version++) {
    if (!table.upgrade[version])
      throw new TypeError(`A row has version ${version}. Add upgrade[${version}] to its table.`)
    fill(row, recordedDefaults(table, version))
    row = asUpgrade(() => JSON.parse(upgradeOnce(table, row, version, hexOf(key))))
  }
  return fill(row, table.defaults)
}

/** Through JSON, so that the result does not depend on which versions the job has stored. */
function upgradeOnce(table: Definition, row: unknown, version: number, key: Hex): string {
  const convert = table.upgrade[version]
  return exactJSON(convert(row, table.layout.decode(key)))
}

/** The part of readRow for which the node calls the module. If it throws, readRow then tells why. */
export function upgraderOf(table: Definition, withSchema: boolean): RowsUpgrade {
  const recorded: Defaults[] = []
  return (stored, from, key) => {
    let json = ''
    for (let version = from; version < table.version; version++) {
      recorded[version] ??= recordedDefaults(table, version)
      json = upgradeOnce(table, fill(version === from ? stored : JSON.parse(json), recorded[version]), version, key)
    }
    if (withSchema && table.hasSchema) table.validate(fill(JSON.parse(json), table.defaults))
    return json
  }
}

/** Returns a row in the version in which it is stored. */
export function storedRow(stored: string): unknown {
  const version = versionOf(stored)
  if (version > 0) return unpackRow(headOf(version), stored)
  try {
    return JSON.parse(stored)
  } catch (error) {
    // The parser's message quotes the value.
    throw error instanceof SyntaxError ? new TypeError('A stored value is not JSON. Read it with ccf.kv.') : error
  }
}

/** It is not the caller's input that is wrong, so the error must not reach the caller as Invalid. */
function asUpgrade<T>(action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw error instanceof Invalid ? new TypeError(`An upgraded row is not valid: ${error.message}`) : error
  }
}

export class OtherKey extends TypeError {}

export function checkSameKey(table: Definition, key: Hex, row: unknown): void {
  let reason = ''
  try {
    if (table.keyOf(row) === key) return
  } catch (error) {
    if (!(error instanceof Invalid)) throw error
    reason = ` ${error.message}`
  }
  throw new OtherKey(
    `A row would get another key than it is stored under.${reason} For new keys, copy it to a new table.`,
  )
}

/** Whether the code gives a stored row another key. With a row that needs an upgrade, that could be at fault. */
export function hasOtherKey(table: Definition, key: ArrayBuffer, value: ArrayBuffer): boolean {
  try {
    const stored = ccf.bufToStr(value)
    const isCurrent = countsAs(table, versionOf(stored)) === table.version
    if (isCurrent) checkSameKey(table, hexOf(key), convertRow(table, key, stored))
    return false
  } catch (error) {
    return error instanceof OtherKey // The job reports all others.
  }
}

export function sharesOf(table: Definition, row: unknown): Shares {
  const shares: Shares = {}
  const { views } = table
  for (let i = 0; i < views.length; i++) shares[views[i].id] = views[i].shareOf(row)
  return shares
}
