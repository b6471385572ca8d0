// CSV and JSON, brought into one form: the values of each line, by column.
import type { Rules } from '../api'
import { fold } from '../names'
import { columnFinder, neededColumns, positions } from './columns'
import { readCsv } from './csv'
import { isJson, readJson } from './json'
import { rowFinder, splitFinder } from './layout'
import { decode, invalidFile, lineAt } from './text'
import { Units } from './units'

export interface Entry {
  /** "Line 7" or "Record 7". */
  place: string
  counterparty: string
  /** In the order of the rules' columns. */
  values: string[]
  amount: string | number
  currency: string
}

const besideMax = 200
const separatorNames: Record<string, string> = { ',': 'commas', ';': 'semicolons', '\t': 'tabs' }

const remark =
  /^(#|```|(sources?|notes?|generated|exported|created|printed|quelle|stand|hinweis|(all )?(amounts|figures)|(alle )?(angaben|beträge))\b)/i
/** A remark that may have separators. */
const markedRemark = /^(# |[^:]{1,12}: )/

/** Adds to `notes` how the file was read. */
export function entriesOf(rules: Rules, bytes: ArrayBuffer, notes: string[], named?: string): Iterable<Entry> {
  const { text, encoding } = decode(bytes, named)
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

/** Returns a check of the fields that are not stored: they must not give the amount another currency or unit. */
function otherFields(units: Units, headings: string[], found: (string | undefined)[], place: string) {
  const amountHasCurrency = !/^\W*amount\W*$/.test(fold(headings[found.indexOf('amount')]))
  const checkHeading = units.checkerOf('', amountHasCurrency)
  const others = headings.flatMap((heading, at) => {
    if (found[at]) return []
    checkHeading(heading, place)
    return [{ at, check: units.checkerOf(heading, amountHasCurrency) }]
  })
  return (fields: (string | number)[], place: string) => {
    for (const { at, check } of others) if (at < fields.length) check(String(fields[at]), place)
  }
}

function* fromCsv(rules: Rules, text: string, encoding: string, notes: string[]): Generator<Entry> {
  const columnOf = columnFinder(rules)
  const sheet = readCsv(text, fields => new Set(fields.slice(0, 200).map(columnOf).filter(Boolean)).size)
  const { header } = sheet
  const found = header.fields.map(columnOf)
  const units = new Units(rules.currency)
  // "Amount (USD)" is no heading of the rules. The message should say why.
  if (!found.includes('amount')) {
    for (const heading of header.fields)
      if (/^\W*amount/i.test(heading)) units.checkText(heading, `Line ${header.number}`)
  }
  const at = positions(rules, found, `Line ${header.number}`)
  const isRow = rowFinder(rules)
  for (const { number, text } of sheet.title) {
    if (isRow(text))
      throw invalidFile(`Line ${number} looks like a row, but is above the header. Move the header to the top.`)
    units.checkText(text.replace(/[,;\t|"]+(?!\d)/g, ' ').trim(), `Line ${number}`)
  }
  notes.push(`Read as ${encoding} with ${separatorNames[sheet.separator] ?? `"${sheet.separator}"`}.`)
  if (sheet.title.length > 0) notes.push(`The header is in line ${header.number}. The lines above it are left out.`)
  const others = header.fields.filter((heading, i) => heading.trim() !== '' && !found[i]).length
  if (others > 0) notes.push(`Columns that the rules do not name are not stored: ${others}.`)

  const entry = entryMaker(rules, at)
  const checkOthers = otherFields(units, header.fields, found, `Line ${header.number}`)
  const amountAt = at.get('amount') as number
  const isSplit = splitFinder(
    sheet,
    amountAt,
    Math.max(...at.values()),
    (found[amountAt + 1] ?? 'currency') === 'currency',
  )
  for (const { number, fields, continued } of sheet.lines) {
    const place = `Line ${number}`
    const whole = fields.join(' ').trim()
    const repeatsHeader =
      fields[amountAt] === header.fields[amountAt] && fields.every((f, i) => columnOf(f) === found[i])
    if (whole === '' || repeatsHeader) continue
    if (continued && fields.some(field => field.includes('\n') && field.split('\n').some(isRow))) {
      throw invalidFile(`${place}: a quotation mark opens a field that takes in other rows. Close or remove it.`)
    }
    const amount = (fields[amountAt] ?? '').trim()
    const alone = fields.some(field => field.trim() === whole)
    if (alone && isRow(whole)) {
      throw invalidFile(
        `${place} has a whole row in one field. Use the header's separator, and no quotes around the line.`,
      )
    }
    // A line such as ",,,€000" below the header would pass for a total of 0.
    if (alone || !/[1-9]/.test(amount)) {
      const isRemark = remark.test(whole) && (alone || (markedRemark.test(whole) && !isRow(fields.join(','))))
      if (isRemark || alone) units.checkText(whole, place)
      if (isRemark || (alone && units.isOwn(whole.replace(/^in |[()]/gi, '')))) {
        notes.push(`${place} is a remark, and is left out.`)
        continue
      }
    }
    if (isSplit(fields)) {
      throw invalidFile(
        `${place} has more fields than the header, or a value that the separator has split. ` +
          'Put quotes around such a value, and write amounts as 1234.00.',
      )
    }
    checkOthers(fields, place)
    yield entry(place, fields)
  }
}

function* fromJson(rules: Rules, text: string, encoding: string, notes: string[]): Generator<Entry> {
  const columnOf = columnFinder(rules)
  const units = new Units(rules.currency)
  notes.push(`Read as JSON in ${encoding}.`)
  const { rows, beside } = readJson(text, object => Object.keys(object).some(key => columnOf(key) === 'counterparty'))
  if (beside.length > besideMax) {
    throw invalidFile(`The file has more than ${besideMax} values outside the list of the rows. Keep only that list.`)
  }
  for (const [key, value] of beside) {
    const place = `Line ${lineAt(text, Math.max(text.indexOf(JSON.stringify(key)), 0))}`
    units.checkerOf(key, false)(value, place)
    units.checkText(`${key.replace(/([a-z])([A-Z])/g, '$1 $2')} ${value}`, place)
  }
  const shapes = new Map<
    string,
    { entry: ReturnType<typeof entryMaker>; checkOthers: ReturnType<typeof otherFields> }
  >()
  for (const [i, record] of rows.entries()) {
    const place = `Record ${i + 1}`
    const keys = Object.keys(record)
    const name = JSON.stringify(keys)
    let shape = shapes.get(name)
    if (!shape) {
      const found = keys.map(columnOf)
      shape = {
        entry: entryMaker(rules, positions(rules, found, place)),
        checkOthers: otherFields(units, keys, found, place),
      }
      shapes.set(name, shape)
    }
    const fields = keys.map(key => {
      const value = record[key] ?? ''
      if (typeof value === 'string' || typeof value === 'number') return value
      if (columnOf(key)) throw invalidFile(`${place}: ${columnOf(key)} must be a text or a number.`)
      return ''
    })
    shape.checkOthers(fields, place)
    yield shape.entry(place, fields)
  }
}
