// A bank's file becomes rows, or a message with the lines that are wrong. Nothing is guessed.
import { HttpError } from 'kit/app'
import type { Rules } from '../api'
import type { Exposure } from '../cells'
import { fold, listed, tidy } from '../names'
import { centsMax, type Mark, markOf, readAmount, signsOf, type Written } from './amounts'
import { type Entry, entriesOf } from './entries'
import { unguard } from './export'
import { invalidFile } from './text'
import { Units } from './units'

export const bytesMax = 512 << 10
export const rowsMax = 5000
const counterpartyMax = 200
const faultsMax = 10
const notesMax = 10

const totalWord = new RegExp(
  '^(grand |sub[ -]?|sous[ -])?totals?\\b|\\b(total|totale|totaal|summe|ergebnis):?$|' +
    '^(sum|suma|somme|totale|(sub|eind)?totaal|insgesamt|gesamt|(gesamt|teil|zwischen)?(summe|ergebnis))\\b',
)

/** A checked line whose amount waits for the file's decimal mark. A total has no row. */
interface Draft {
  place: string
  amount: Written
  row?: { counterparty: string; cell: number }
}

export function readExposures(
  rules: Rules,
  bytes: ArrayBuffer,
  mark?: Mark,
  encoding?: string,
): { rows: Exposure[]; notes: string[] } {
  if (bytes.byteLength > bytesMax) throw tooLarge(`${bytesMax >> 10} KiB`)
  const notes: string[] = []
  const draftOf = drafter(rules)
  const drafts: Draft[] = []
  const faults: string[] = []
  let count = 0
  for (const entry of entriesOf(rules, bytes, notes, encoding)) {
    const draft = draftOf(entry)
    if (typeof draft === 'string') {
      if (faults.push(`${entry.place}: ${draft}.`) === faultsMax) break
    } else if (draft) {
      if (draft.row && ++count > rowsMax) throw tooLarge(`${rowsMax} rows`)
      drafts.push(draft)
    }
  }
  if (faults.length === faultsMax) faults.push('The lines after these were not checked.')
  if (faults.length > 0) throw invalidFile(faults.join('\n'))
  const rows = rowsOf(drafts, mark ?? provenMark(drafts), notes)
  if (notes.length > notesMax) notes.splice(notesMax, notes.length, `And ${notes.length - notesMax} more notes.`)
  return { rows, notes }
}

function tooLarge(limit: string): HttpError {
  const advice = 'Remove other columns, or add up the rows of small counterparties.'
  return new HttpError(413, 'FileTooLarge', `A file can have ${limit} at most. ${advice}`)
}

/** Returns a function that checks an entry. Its result is a draft, a fault, or nothing for an empty total. */
function drafter(rules: Rules): (entry: Entry) => Draft | string | undefined {
  const signs = signsOf(rules.currency)
  const units = new Units(rules.currency)
  const columns = Object.entries(rules.columns).map(([name, values]) => {
    const folded = values.map(fold)
    const seen = new Map<string, number>()
    const indexOf = (text: string) => {
      if (!seen.has(text)) seen.set(text, folded.indexOf(fold(unguard(text))))
      return seen.get(text) as number
    }
    return { name, values, indexOf }
  })
  return entry => {
    let cell = 0
    let fault: string | undefined
    columns.forEach(({ name, values, indexOf }, i) => {
      const index = indexOf(entry.values[i])
      cell = cell * values.length + index
      if (index >= 0) return
      fault ??= `${name} is ${entry.values[i] === '' ? 'empty' : 'not in the rules'}. Use one of: ${listed(values)}`
    })
    const amount = readAmount(entry.amount, signs)
    // A company can have the name Total. Its line has valid values, and a total's line has not.
    if (fault && isTotal(entry)) {
      if (entry.amount === '') return undefined
      return typeof amount === 'string' ? `the total ${amount}` : { place: entry.place, amount }
    }
    if (fault) return fault
    if (typeof amount === 'string') return `the amount ${amount}`
    if (entry.currency !== '' && !signs.includes(entry.currency.toLowerCase()) && !units.isOwn(entry.currency)) {
      return `the currency is not ${rules.currency}. Convert the amount`
    }
    const counterparty = unguard(tidy(entry.counterparty))
    if (counterparty === '') return 'counterparty is empty'
    if (counterparty.length > counterpartyMax) return `counterparty has more than ${counterpartyMax} characters`
    return { place: entry.place, amount, row: { counterparty, cell } }
  }
}

function isTotal(entry: Entry): boolean {
  const labels = [entry.counterparty, ...entry.values].filter(text => text !== '')
  return labels.length <= 1 && labels.every(label => totalWord.test(fold(label)))
}

/** The decimal mark that the file's own amounts prove. */
function provenMark(drafts: Draft[]): Mark {
  const point = drafts.find(draft => markOf(draft.amount) === '.')
  const comma = drafts.find(draft => markOf(draft.amount) === ',')
  if (point && comma) {
    throw invalidFile(
      `${point.place} has a decimal point, but ${comma.place.toLowerCase()} has a decimal comma. Use one.`,
    )
  }
  const unclear = point || comma ? undefined : drafts.find(({ amount }) => amount['.'] !== amount[','])
  if (unclear) {
    throw invalidFile(
      `${unclear.place}: the mark in the amount can separate thousands or decimals. ` +
        'Choose the decimal mark on the page, or add ?decimal=point or ?decimal=comma to the address.',
    )
  }
  return comma ? ',' : '.'
}

function rowsOf(drafts: Draft[], mark: Mark, notes: string[]): Exposure[] {
  const rows: Exposure[] = []
  let sum = 0
  let sumAtLastTotal = 0
  for (const { place, amount, row } of drafts) {
    const cents = amount[mark]
    if (cents === undefined) {
      throw invalidFile(`${place}: the amount is not a number with a decimal ${mark === '.' ? 'point' : 'comma'}.`)
    }
    if (row) {
      sum += cents
      if (sum > centsMax) throw invalidFile(`${place}: the amounts up to here exceed ${centsMax / 100}, the maximum.`)
      rows.push([row.counterparty, row.cell, cents])
      continue
    }
    // A spreadsheet adds before it rounds, so its total can differ by half of the last digit in each row.
    const slack = (rows.length + 1) * (sum % 100 === 0 ? 50 : 0.5)
    const fits = (expected: number) => Math.abs(cents - expected) <= slack
    if (
      !fits(sum) &&
      !(sum > sumAtLastTotal && fits(sum - sumAtLastTotal)) &&
      !(cents === 0 && sum === sumAtLastTotal)
    ) {
      throw invalidFile(`${place} looks like a total, but is not the sum of the rows above. Correct or remove it.`)
    }
    sumAtLastTotal = sum
    notes.push(`${place} is a total. It matches the rows, and is left out.`)
  }
  return rows
}
