// CSV, as spreadsheets write it: with any usual separator, and with lines above the header.
// Papa Parse would keep the quotes of ="007" and of a field after a space, and would split such a field at its commas.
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
      const fields = splitLine(lines[at], separator)
      if (!Array.isArray(fields)) continue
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
    lines: best.score > 0 ? [...below(lines, best.at + 1, best.separator)] : [],
  }
}

function* below(lines: string[], from: number, separator: string): Generator<Line> {
  for (let at = from; at < lines.length; at++) {
    const number = at + 1
    let text = lines[at]
    let fields = splitLine(text, separator)
    while (fields === 'open' && at + 1 < lines.length && text.length <= lineLengthMax) {
      // A field in quotes continues on the next line. Only a line with a quote can end it.
      text += `\n${lines[++at]}`
      if (lines[at].includes('"')) fields = splitLine(text, separator)
    }
    if (fields === 'open') throw invalidFile(`Line ${number}: a quotation mark opens a field, and none closes it.`)
    if (fields === 'stray') {
      throw invalidFile(`Line ${number}: text follows a closing quotation mark. Within quotes, write " as "".`)
    }
    yield { number, fields, continued: at >= number }
  }
}

/** The engine is slow with single characters, so this splits first, and then joins what quotes hold together. */
function splitLine(text: string, separator: string): string[] | 'open' | 'stray' {
  const parts = text.split(separator)
  if (!text.includes('"')) return parts
  const fields: string[] = []
  for (let i = 0; i < parts.length; i++) {
    let field = parts[i].trimStart()
    if (field.startsWith('="')) field = field.slice(1) // ="007" keeps a text in Excel
    if (field[0] !== '"') {
      fields.push(field)
      continue
    }
    let quotes = field.split('"').length - 1
    while (quotes % 2 === 1) {
      if (++i === parts.length) return 'open'
      field += separator + parts[i]
      quotes += parts[i].split('"').length - 1
    }
    field = field.trimEnd()
    const pieces = field.slice(1, -1).split('""')
    if (!field.endsWith('"') || (quotes > 2 && pieces.some(piece => piece.includes('"')))) return 'stray'
    fields.push(pieces.join('"'))
  }
  return fields
}
