// Date.parse by the rules of V8: a text is read as ISO 8601 for as long as it fits, and the rest in free form.
import { millisecondsOf, timeOf } from './fields'
import { parseFreeForm } from './free-form'

const isoDate = /^(\d{4}|[+-]\d{6})(?!\d)(?:-(0[1-9]|1[0-2])(?!\d)(?:-(0[1-9]|[12]\d|3[01])(?!\d))?)?/
// Unlike V8, the engine allows a decimal comma and an offset without minutes. Stored dates may have them.
const isoTime = /^T(\d\d):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?:Z|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)?$/i
// The engine reads these right, and several times faster.
const usual = /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])(?:T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{3})?Z)?$/
const parseUsual = Date.parse

function parseISOTime(date: number[], text: string): number {
  const match = isoTime.exec(text)
  if (!match) return NaN
  const [, hour, minute, second = '0', fraction = '0', sign = '+', hoursAhead = '0', minutesAhead = '0'] = match
  if (hour === '24' && Number(fraction) > 0) return NaN
  const time = [Number(hour), Number(minute), Number(second), millisecondsOf(fraction)]
  return timeOf(date, time, Number(sign + hoursAhead) * 60 + Number(sign + minutesAhead))
}

export function parseDate(whole: string): number {
  if (usual.test(whole)) return parseUsual(whole)
  const [text] = whole.split('\0', 1)
  const match = isoDate.exec(text)
  if (!match) return parseFreeForm([], text)
  const [start, year, month, day] = match
  if (year === '-000000') return parseFreeForm([], text.slice(year.length))
  const rest = text.slice(start.length)
  const date = [Number(year), Number(month ?? 1), Number(day ?? 1)]
  if (rest === '') return timeOf(date, [], 0)
  if (rest[0] === 'T' || rest[0] === 't') return parseISOTime(date, rest)
  if (day) return parseFreeForm(date, rest)
  return parseFreeForm(date.slice(0, month ? 2 : 1), rest.replace(/^-/, ''))
}
