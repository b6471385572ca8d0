// The text of each field of a date in en-US.
import { cycle } from '../lib/calendar'
import type { Clock } from './zone'

// Styles has the style of each field that is shown, such as month: 'long', and the hourCycle.
export type Styles = Record<string, string | undefined>

export interface LocalTime {
  time: number
  clock: Clock
  year: number
  // Its fields in UTC are the local ones, except for the year.
  fields: Date
}

export function localTime(time: number, clock: Clock): LocalTime {
  // At the ends of Date's range, the local time can be outside it.
  const cycles = Math.trunc(time / cycle)
  const fields = new Date(time - cycles * cycle + clock[0] * 1000)
  return { time, clock, year: fields.getUTCFullYear() + cycles * 400, fields }
}

const months = 'January February March April May June July August September October November December'.split(' ')
const weekdays = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ')

export const isNumeric = (style?: string): boolean => style === 'numeric' || style === '2-digit'
const two = (n: number): string => (n < 10 ? `0${n}` : `${n}`)
const digits = (n: number, style?: string): string => (style === '2-digit' ? two(n % 100) : `${n}`)

function word(long: string, style?: string): string {
  if (style === 'long') return long
  return long.slice(0, style === 'short' ? 3 : 1)
}

function era({ year }: LocalTime, styles: Styles): string {
  if (styles.era === 'short') return year > 0 ? 'AD' : 'BC'
  return word(year > 0 ? 'Anno Domini' : 'Before Christ', styles.era)
}

function month({ fields }: LocalTime, { month: style }: Styles): string {
  const index = fields.getUTCMonth()
  return isNumeric(style) ? digits(index + 1, style) : word(months[index], style)
}

export const hasDayPeriod = ({ hourCycle }: Styles): boolean => hourCycle === 'h11' || hourCycle === 'h12'

function hour({ fields }: LocalTime, styles: Styles): string {
  const hours = hasDayPeriod(styles) ? 12 : 24
  const first = styles.hourCycle === 'h12' || styles.hourCycle === 'h24' ? hours : 0
  return digits(fields.getUTCHours() % hours || first, styles.hour)
}

function fractionalSecond({ fields }: LocalTime, styles: Styles): string {
  return String(fields.getUTCMilliseconds()).padStart(3, '0').slice(0, Number(styles.fractionalSecondDigits))
}

function timeZoneName({ time, clock: [offset, name] }: LocalTime, { timeZoneName: style }: Styles): string {
  if (style === 'long') return 'Coordinated Universal Time' // other zones are refused
  const hasName = name === 'UTC' || (name !== '' && time >= 0 && time < endOfNames)
  if (style === 'short' && hasName) return name
  const long = style === 'longOffset'
  const seconds = Math.abs(offset)
  let text = digits(Math.floor(seconds / 3600), long ? '2-digit' : 'numeric')
  if (long || seconds % 3600) text += `:${two(Math.floor(seconds / 60) % 60)}`
  if (seconds % 60) text += `:${two(seconds % 60)}`
  return `GMT${offset < 0 ? '-' : '+'}${text}`
}

// CLDR names zones from 1970 until this time.
const endOfNames = Date.UTC(9999, 11, 31, 23, 59)

// fieldTexts has a function for each type of part.
export const fieldTexts: Record<string, ((local: LocalTime, styles: Styles) => string) | undefined> = {
  era,
  year: ({ year }, styles) => digits(year > 0 ? year : 1 - year, styles.year),
  month,
  day: ({ fields }, styles) => digits(fields.getUTCDate(), styles.day),
  weekday: ({ fields }, styles) => word(weekdays[fields.getUTCDay()], styles.weekday),
  hour,
  minute: ({ fields }) => two(fields.getUTCMinutes()),
  second: ({ fields }) => two(fields.getUTCSeconds()),
  fractionalSecond,
  dayPeriod: ({ fields }) => (fields.getUTCHours() < 12 ? 'AM' : 'PM'),
  timeZoneName,
}
