// The stored form of a row, which the node writes. It is JSON, and tells where the row begins, so that a read parses
// nothing else.
import type { Hex } from './store'

/** JSON.stringify never writes this space. So no value that a caller gave to earlier code passes for an envelope. */
const MARK = '{"synod:db": '
const START = `${MARK}1,"version":`
const ROW = ',"row":'
/** Enough for the largest transaction. */
const OFFSET_WIDTH = 8

/** What one row adds to an index: its tuples, sorted. */
export type IndexShare = Hex[]
/** What one row adds to a sum. */
export type SumShare = [group: Hex, amount: number]
export type Share = IndexShare | SumShare
/** By the ID of the view. */
export type Shares = Record<string, Share | undefined>

/** What is stored with a row. */
export interface Envelope {
  version: number
  /** What the row has added to indexes and sums. With it, any code can take exactly that out again. */
  shares: Shares
  /** Only after the job has rewritten the row: the seqno of the application's write. */
  writtenAt?: number
  /** The version that the row had before that rewrite. 0.4.0 did not store it. */
  from?: number
}

/** What each stored row of a version begins with. The row's offset follows. */
export const headOf = (version: number) => `${START}${version},"rowAt":`

/** Returns undefined if the value has another head. */
export function unpackRow(head: string, stored: string): unknown {
  const { length } = head
  if (stored.slice(0, length) !== head) return undefined // twice as fast as startsWith
  return JSON.parse(stored.slice(+stored.slice(length, length + OFFSET_WIDTH), -1))
}

export function versionOf(stored: string): number {
  if (stored.startsWith(START)) return Number.parseInt(stored.slice(START.length, START.length + 16), 10)
  if (stored.startsWith(MARK)) throw new TypeError('A newer synod:db has written this row. Build with a newer synod.')
  return 0
}

export function envelopeOf(value: ArrayBuffer): Envelope {
  const stored = ccf.bufToStr(value)
  if (versionOf(stored) === 0) return { version: 0, shares: {} }
  return JSON.parse(`${stored.slice(0, stored.indexOf(ROW))}}`)
}

export function sameShare(a: Share | undefined, b: Share | undefined): boolean {
  if (!a || !b) return a === b
  if (a.length !== b.length || a[0] !== b[0] || a[1] !== b[1]) return false
  return a.length <= 2 || a.every((item, i) => item === b[i])
}
