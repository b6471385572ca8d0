// A cell is one combination of the columns' values. Cells are numbered like the digits of a
// number: the last column changes fastest.
import type { Rules } from './api'

export function cellCount(rules: Rules): number {
  return Object.values(rules.columns).reduce((count, values) => count * values.length, 1)
}

/** The value of each column in a cell. */
export function valuesOf(rules: Rules, cell: number): Record<string, string> {
  const found: Record<string, string> = {}
  let size = cellCount(rules)
  for (const [name, values] of Object.entries(rules.columns)) {
    size /= values.length
    found[name] = values[Math.floor(cell / size) % values.length]
  }
  return found
}

/** A stored row. */
export type Exposure = [counterparty: string, cell: number, cents: number]

/** The cents in each cell. They are whole numbers below 2^53, so the sums are exact. */
export function totalsOf(rules: Rules, rows: Exposure[]): Float64Array {
  const totals = new Float64Array(cellCount(rules))
  for (const [, cell, cents] of rows) totals[cell] += cents
  return totals
}

export function centsIn(rows: Exposure[]): number {
  return rows.reduce((sum, row) => sum + row[2], 0)
}
