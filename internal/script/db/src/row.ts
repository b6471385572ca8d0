// The stored form of a row, and upgrades.
import { exactJSON } from './checks'
import type { Definition, Share } from './definition'
import { Invalid, refuseNewer } from './errors'
import { type Hex, hexOf } from './store'

/** JSON.stringify never writes this space. So no value that a caller gave to earlier code passes for an envelope. */
const MARK = '{"synod:db": '
const START = `${MARK}1,"version":`
const ROW = ',"row":'

/** By the ID of the view. */
export type Shares = Record<string, Share | undefined>

/** What is stored with a row. */
export interface Envelope {
  version: number
  /** What the row has added to indexes and sums. With it, any code can take exactly that out again. */
  shares: Shares
  /** Only after the job has rewritten the row: the seqno of the application's write. */
  writtenAt?: number
}

export function pack({ version, shares, writtenAt }: Envelope, json: string): ArrayBuffer {
  const rewritten = writtenAt === undefined ? '' : `,"writtenAt":${writtenAt}`
  return ccf.strToBuf(`${START}${version}${rewritten},"shares":${JSON.stringify(shares)}${ROW}${json}}`)
}

function versionOf(stored: string): number {
  if (stored.startsWith(START)) return Number.parseInt(stored.slice(START.length, START.length + 16), 10)
  if (stored.startsWith(MARK)) throw new TypeError('A newer synod:db has written this row. Build with a newer synod.')
  return 0
}

export function envelopeOf(value: ArrayBuffer): Envelope {
  const stored = ccf.bufToStr(value)
  if (versionOf(stored) === 0) return { version: 0, shares: {} }
  return JSON.parse(`${stored.slice(0, stored.indexOf(ROW))}}`)
}

/** The version that a row counts as. */
export const countsAs = (table: Definition, version: number) => (version === 0 && !table.upgrade[0] ? 1 : version)

/** Returns a row in the version of the code. */
export function readRow(table: Definition, key: ArrayBuffer, value: ArrayBuffer): unknown {
  const stored = ccf.bufToStr(value)
  const version = versionOf(stored)
  const row = version === 0 ? parseForeign(stored) : JSON.parse(stored.slice(stored.indexOf(ROW) + ROW.length, -1))
  if (version === table.version) return row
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

export function sameShare(a: Share | undefined, b: Share | undefined): boolean {
  if (!a || !b) return a === b
  return a.length === b.length && a.every((item, i) => item === b[i])
}
