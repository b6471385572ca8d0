// CSV, as spreadsheets write it: with any usual separator, and with lines above the header.
import { parse } from 'papaparse'
import { invalidFile } from './text'

export interface Line {
  number: number
  fields: string[]
  /** A field in quotes has a line break. */
  continued?: boolean
}

export interface Sheet {
  separator: string
  /** The lines above the header. */
  title: { number: number; text: string }[]
  header: Line
  /** The lines below the header. */
  lines: Line[]
}

const separators = [',', ';', '\t', '|']
const titleLinesMax = 30
const lineLengthMax = 10_000
const linesMax = 20_000

/** Finds the header: the first line and separator for which `score` is highest. */
export function readCsv(text: string, score: (fields: string[]) => number): Sheet {
  const lines = text.split('\n')
  if (lines.length > linesMax)
    throw invalidFile(`The file has more than ${linesMax} lines. Remove empty lines, or add up small rows.`)
  const long = lines.findIndex(line => line.length > lineLengthMax)
  if (long >= 0) throw invalidFile(`Line ${long + 1} has more than ${lineLengthMax} characters. Is the file CSV?`)
  const declared = /^"?sep=(.)"?[,;\t ]*$/i.exec(lines[0])?.[1]
  let best = { score: -1, at: 0, separator: ',', fields: [''] }
  for (let at = declared ? 1 : 0; at < lines.length && at <= titleLinesMax; at++) {
    for (const separator of declared ? [declared] : separators) {
      const { data, errors } = split(lines[at], separator)
      if (errors.length > 0) continue
      const fields = data[0]
      const points = score(fields)
      if (points > best.score) best = { score: points, at, separator, fields }
    }
  }
  return {
    separator: best.separator,
    title: lines
      .slice(0, best.at)
      .map((text, i) => ({ number: i + 1, text }))
      .slice(declared ? 1 : 0),
    header: { number: best.at + 1, fields: best.fields },
    lines: best.score > 0 ? below(lines, best.at + 1, best.separator) : [],
  }
}

function below(lines: string[], from: number, separator: string): Line[] {
  const { data, errors } = split(lines.slice(from).join('\n'), separator)
  let next = from + 1
  const rows = data.map(fields => {
    const number = next
    next += fields.join('').split('\n').length
    return { number, fields, continued: next > number + 1 }
  })
  if (errors.length === 0) return rows
  const cause =
    errors[0].code === 'MissingQuotes'
      ? 'a quotation mark opens a field, and none closes it.'
      : 'text follows a closing quotation mark. Within quotes, write " as "".'
  throw invalidFile(`Line ${rows[errors[0].row ?? 0].number}: ${cause}`)
}

/** Papa Parse gets the separator and the line end, so that it guesses neither. It makes no keys, so it renames none. */
function split(text: string, separator: string): ReturnType<typeof parse> {
  // After a space, or in Excel's ="007", Papa Parse would take quotes for text, and split the field at its commas.
  const start = `(^|[\\n\\u${separator.charCodeAt(0).toString(16).padStart(4, '0')}])`
  const tight = /[ =]"/.test(text) ? text.replace(new RegExp(`${start} *=?((?:"[^"]*"?)+)`, 'g'), '$1$2') : text
  const result = parse(`${tight}\n`, { delimiter: separator, newline: '\n' })
  if (result.meta.delimiter !== separator)
    throw invalidFile('Line 1 names a separator that CSV cannot have. Remove it.')
  return result
}
