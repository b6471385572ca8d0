// Compares the shares that rows have stored with those that the running code computes.
import type { Definition, View } from './definition'
import { envelopeOf, sameShare } from './envelope'
import { readRow } from './row'
import { LAST, scan } from './store'

/** How much is checked at each end of a table, before new code uses an index or a sum. */
const SAMPLE_ROWS = 4
const SAMPLE_BYTES = 16 << 10

/** Whether the code would not compute the share that a row has stored. It cannot judge a newer row. */
export function isStale(table: Definition, view: View, key: ArrayBuffer, value: ArrayBuffer): boolean {
  const { version, shares } = envelopeOf(value)
  if (version > table.version) return false
  try {
    return !sameShare(view.shareOf(readRow(table, key, value)), shares[view.id])
  } catch {
    // The job reports this exception. Here it would prevent the write that mends the row.
    return true
  }
}

export function staleInSample(table: Definition, views: View[]): View[] {
  if (views.length === 0) return []
  const sample = [...rowsAtEnd(table, false), ...rowsAtEnd(table, true)]
  return views.filter(view => sample.some(([key, value]) => isStale(table, view, key, value)))
}

function rowsAtEnd(table: Definition, reverse: boolean): KvEntry[] {
  const rows: KvEntry[] = []
  let bytes = 0
  for (const entry of scan(table.rows, { from: '', to: LAST, reverse })) {
    rows.push(entry)
    bytes += entry[1].byteLength
    if (rows.length === SAMPLE_ROWS || bytes >= SAMPLE_BYTES) break
  }
  return rows
}
