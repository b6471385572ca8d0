// Reads of rows, and upgrades.
import { exactJSON } from './checks'
import type { Definition } from './definition'
import { headOf, type Shares, unpackRow, versionOf } from './envelope'
import { Invalid, refuseNewer } from './errors'
import { type Hex, hexOf } from './store'

/** The version that a row counts as. */
export const countsAs = (table: Definition, version: number) => (version === 0 && !table.upgrade[0] ? 1 : version)

/** Returns a row in the version of the code. */
export function readRow(table: Definition, key: ArrayBuffer, value: ArrayBuffer): unknown {
  const stored = ccf.bufToStr(value)
  const current = unpackRow(table.head, stored)
  if (current !== undefined) return current
  const version = versionOf(stored)
  const row = version === 0 ? parseForeign(stored) : unpackRow(headOf(version), stored)
  refuseNewer(version, table.version)
  const from = countsAs(table, version)
  return from === table.version ? row : upgradeRow(table, hexOf(key), row, from)
}

function parseForeign(stored: string): unknown {
  try {
    return JSON.parse(stored)
  } catch (error) {
    // The parser's message quotes the value.
    throw error instanceof SyntaxError ? new TypeError('A stored value is not JSON. Read it with ccf.kv.') : error
  }
}

function upgradeRow(table: Definition, key: Hex, old: unknown, from: number): unknown {
  let row = old
  try {
    for (let version = from; version < table.version; version++) {
      const convert = table.upgrade[version]
      if (!convert) throw new TypeError(`A row has version ${version}. Add upgrade[${version}] to its table.`)
      // Through JSON, so that the result does not depend on which versions the job has stored.
      row = JSON.parse(exactJSON(convert(row, table.layout.decode(key))))
    }
    checkSameKey(table, key, row)
  } catch (error) {
    // It is not the caller's input that is wrong.
    throw error instanceof Invalid ? new TypeError(`An upgraded row is not valid: ${error.message}`) : error
  }
  return row
}

export function checkSameKey(table: Definition, key: Hex, row: unknown): void {
  if (table.keyOf(row) !== key) {
    throw new TypeError('A row would get another key than it is stored under. For new keys, copy it to a new table.')
  }
}

export function sharesOf(table: Definition, row: unknown): Shares {
  const shares: Shares = {}
  for (const view of table.views) shares[view.id] = view.shareOf(row)
  return shares
}
