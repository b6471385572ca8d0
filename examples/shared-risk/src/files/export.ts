// Rows and answers as CSV, for spreadsheets.
import { badRequest, type Call } from 'kit/app'
import type { Answer, Round, Rows } from '../api'
import { neededColumns } from './columns'

/** What a spreadsheet would run as a formula, or turn into a number, a date or a truth value. */
const notText = /^'*([=+\-@＝＋－＠]|[\d.,][\d\s.,:/%e+-]*$|(true|false)$)/i

/** An apostrophe in front keeps it a text. */
const guard = (text: string) => (notText.test(text.trimStart()) ? `'${text}` : text)

/** Undoes guard, so that a bank can submit an exported file again. */
export const unguard = (text: string) => (text[0] === "'" && notText.test(text) ? text.slice(1) : text)

const quoted = (text: string) => `"${guard(text).replace(/"/g, '""')}"`

export function wantsCsv(call: Call): boolean {
  const format = call.queryParams.get('format') ?? 'json'
  if (format !== 'json' && format !== 'csv') throw badRequest('format must be json or csv.')
  return format === 'csv'
}

/** Excel needs the byte-order mark to read UTF-8. */
function csv(lines: string[][]) {
  const body = `\ufeff${lines.map(fields => `${fields.join(',')}\r\n`).join('')}`
  return { headers: { 'content-type': 'text/csv; charset=utf-8' }, body }
}

export function rowsCsv(round: Round, { rows }: Rows) {
  const names = neededColumns(round)
  return csv([names, ...rows.map(row => names.map(name => (name === 'amount' ? row[name] : quoted(row[name]))))])
}

export function answerCsv(round: Round, { question, groups, margin }: Answer) {
  return csv([
    [...question.by, 'amount', 'margin', 'currency'],
    ...groups.map(({ group, amount }) => [
      ...group.map(quoted),
      ...(amount === null ? ['withheld', ''] : [String(amount), String(margin)]),
      round.currency,
    ]),
  ])
}
