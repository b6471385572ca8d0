// CSV and JSON, brought into one form: the values of each line, by column.
import type { Rules } from '../api'
import { columnFinder, neededColumns, positions } from './columns'
import { readCsv } from './csv'
import { isJson, readJson } from './json'
import { decode, invalidFile } from './text'

export interface Entry {
  /** "Line 7" or "Record 7". */
  place: string
  counterparty: string
  /** In the order of the rules' columns. */
  values: string[]
  amount: string | number
  currency: string
}

const separatorNames: Record<string, string> = { ',': 'commas', ';': 'semicolons', '\t': 'tabs' }

// Texts that give the amounts a unit. "Above 1 million" is a number, not a unit.
const scaleWord = '(thousands?|millions?|billions?|tausend|millionen|milliarden|milliers|millones|tsd|mio|mrd)'
const money = '(\\b(eur|usd|chf|gbp)|[€$£])'
const scaled = new RegExp(
  [
    `(?<!\\d )\\b${scaleWord}\\b`,
    `\\b(in|x) (\\S+ )?(${scaleWord}|1[ ,.']?000)\\b`,
    '\\b[kmt]((eur|usd|chf|gbp)\\b|€)',
    `${money} ?(k|m|mn|bn)\\b`,
    "['’]000\\b",
  ].join('|'),
  'i',
)
const remark = /^(#|(sources?|notes?|generated|exported|created|printed|quelle|stand)\b)/i

/** Adds to `notes` how the file was read. */
export function entriesOf(rules: Rules, bytes: ArrayBuffer, notes: string[]): Iterable<Entry> {
  const { text, encoding } = decode(bytes)
  if (text.trim() === '') throw invalidFile('The file is empty. A bank without exposures submits only the header.')
  return isJson(text) ? fromJson(rules, text, encoding, notes) : fromCsv(rules, text, encoding, notes)
}

function entryMaker(rules: Rules, at: Map<string, number>) {
  const [counterparty, ...values] = neededColumns(rules).map(name => at.get(name) as number)
  const amount = values.pop() as number
  const currency = at.get('currency') ?? -1
  return (place: string, fields: (string | number)[]): Entry => ({
    place,
    counterparty: String(fields[counterparty] ?? '').trim(),
    values: values.map(i => String(fields[i] ?? '').trim()),
    amount: typeof fields[amount] === 'number' ? fields[amount] : String(fields[amount] ?? '').trim(),
    currency: String(fields[currency] ?? '').trim(),
  })
}

function* fromCsv(rules: Rules, text: string, encoding: string, notes: string[]): Generator<Entry> {
  const columnOf = columnFinder(rules)
  const sheet = readCsv(text, fields => new Set(fields.slice(0, 200).map(columnOf).filter(Boolean)).size)
  const { header } = sheet
  const found = header.fields.map(columnOf)
  const at = positions(rules, found, `Line ${header.number}`)
  const refuseScaled = (text: string, place: string) => {
    if (!scaled.test(text)) return
    const advice = `Write the amounts in full, in ${rules.currency}, and remove these words.`
    throw invalidFile(`${place} speaks of thousands or millions. ${advice}`)
  }
  for (const line of sheet.title) refuseScaled(line, 'The title')
  notes.push(`Read as ${encoding} with ${separatorNames[sheet.separator] ?? `"${sheet.separator}"`}.`)
  if (sheet.title.length > 0) notes.push(`The header is in line ${header.number}. The lines above it are left out.`)
  const others = header.fields.filter((heading, i) => heading.trim() !== '' && !found[i]).length
  if (others > 0) notes.push(`Columns that the rules do not name are not stored: ${others}.`)

  const entry = entryMaker(rules, at)
  const amountAt = at.get('amount') as number
  let width = header.fields.length
  while (header.fields[width - 1].trim() === '') width--
  for (const { number, fields } of sheet.lines) {
    const whole = fields.join('').trim()
    const repeatsHeader =
      fields[amountAt] === header.fields[amountAt] && fields.every((f, i) => columnOf(f) === found[i])
    if (whole === '' || repeatsHeader) continue
    // An amount with a comma and no quotes has become two fields.
    const split = fields.length > header.fields.length && /^\d+$/.test(fields[amountAt + 1] ?? '')
    if (remark.test(whole) && fields.filter(field => field.trim() !== '').length === 1) {
      refuseScaled(whole, `Line ${number}`)
      notes.push(`Line ${number} is a remark, and is left out.`)
    } else if (split || (fields.length > width && fields.slice(width).join('').trim() !== '')) {
      throw invalidFile(`Line ${number} has more fields than the header. Put quotes around a value with the separator.`)
    } else {
      yield entry(`Line ${number}`, fields)
    }
  }
}

function* fromJson(rules: Rules, text: string, encoding: string, notes: string[]): Generator<Entry> {
  const columnOf = columnFinder(rules)
  notes.push(`Read as JSON in ${encoding}.`)
  const makers = new Map<string, ReturnType<typeof entryMaker>>()
  for (const [i, record] of readJson(text).entries()) {
    const place = `Record ${i + 1}`
    const keys = Object.keys(record)
    const shape = JSON.stringify(keys)
    const entry = makers.get(shape) ?? entryMaker(rules, positions(rules, keys.map(columnOf), place))
    makers.set(shape, entry)
    const fields = keys.map(key => {
      const value = record[key] ?? ''
      if (typeof value === 'string' || typeof value === 'number') return value
      if (columnOf(key)) throw invalidFile(`${place}: ${columnOf(key)} must be a text or a number.`)
      return ''
    })
    yield entry(place, fields)
  }
}
