// Which field of a file is which column.
import type { Rules } from '../api'
import { fold, listed } from '../names'
import { signsOf } from './amounts'
import { invalidFile } from './text'

export const neededColumns = (rules: Rules) => ['counterparty', ...Object.keys(rules.columns), 'amount']

/** Returns a function from a heading to its column, if it has one. */
export function columnFinder(rules: Rules): (heading: string) => string | undefined {
  const squeeze = (heading: string) => fold(heading).replace(/[ ()[\]*:-]/g, '')
  const known = new Map<string, string>()
  for (const sign of signsOf(rules.currency)) {
    for (const heading of [`amount ${sign}`, `amount in ${sign}`]) known.set(squeeze(heading), 'amount')
  }
  for (const name of ['currency', ...neededColumns(rules)]) known.set(squeeze(name), name)
  const seen = new Map<string, string | undefined>()
  return heading => {
    if (!seen.has(heading)) seen.set(heading, heading.length > 100 ? undefined : known.get(squeeze(heading)))
    return seen.get(heading)
  }
}

/** The position of each column. `found` has the column of each field. */
export function positions(rules: Rules, found: (string | undefined)[], place: string): Map<string, number> {
  const at = new Map<string, number>()
  found.forEach((name, i) => {
    if (name === undefined) return
    if (at.has(name)) throw invalidFile(`${place} has the column ${name} twice. Remove one.`)
    at.set(name, i)
  })
  const needed = neededColumns(rules)
  const missing = needed.filter(name => !at.has(name))
  if (missing.length === needed.length) {
    throw invalidFile(`${place} does not name the columns. The file needs these headings: ${listed(needed)}.`)
  }
  if (missing.length > 0) {
    throw invalidFile(
      `${place} lacks ${listed(missing)}. The columns are ${listed(needed)}, with amounts in ${rules.currency}.`,
    )
  }
  return at
}
