// The options of Intl.DateTimeFormat that select fields.
import { choice, integer, type Options } from './arguments'
import { hasDayPeriod, type Styles } from './date-fields'

const words = ['narrow', 'short', 'long']
const numbers = ['numeric', '2-digit']
const lengths = ['full', 'long', 'medium', 'short']

// In the order of resolvedOptions.
const fieldOptions: Record<string, string[]> = {
  weekday: words,
  era: words,
  year: numbers,
  month: [...numbers, ...words],
  day: numbers,
  dayPeriod: words,
  hour: numbers,
  minute: numbers,
  second: numbers,
  timeZoneName: ['short', 'long', 'shortOffset', 'longOffset', 'shortGeneric', 'longGeneric'],
}

const plainDate = { year: 'numeric', month: 'numeric', day: 'numeric' }
const plainTime = { hour: 'numeric', minute: 'numeric', second: 'numeric' }
const dateStyles: Record<string, Styles> = {
  full: { ...plainDate, month: 'long', weekday: 'long' },
  long: { ...plainDate, month: 'long' },
  medium: { ...plainDate, month: 'short' },
  short: { ...plainDate, year: '2-digit' },
}
const timeStyles: Record<string, Styles> = {
  full: { ...plainTime, timeZoneName: 'long' },
  long: { ...plainTime, timeZoneName: 'short' },
  medium: plainTime,
  short: { hour: 'numeric', minute: 'numeric' },
}

// The caller decides which fields are shown by default.
export type Caller = 'DateTimeFormat' | 'toLocaleString' | 'toLocaleDateString' | 'toLocaleTimeString'

function defaultsFor(styles: Styles, caller: Caller): Styles {
  const hasDate = styles.weekday || styles.year || styles.month || styles.day
  const hasTime = styles.dayPeriod || styles.hour || styles.minute || styles.second || styles.fractionalSecondDigits
  if (caller === 'toLocaleDateString') return hasDate ? {} : plainDate
  if (caller === 'toLocaleTimeString') return hasTime ? {} : plainTime
  if (hasDate || hasTime) return {}
  return caller === 'toLocaleString' ? { ...plainDate, ...plainTime } : plainDate
}

function requestedStyles(options: Options, caller: Caller): Styles {
  const styles: Styles = { fractionalSecondDigits: integer(options, 'fractionalSecondDigits', 1, 3)?.toString() }
  for (const name in fieldOptions) styles[name] = choice(options, name, fieldOptions[name])
  const dateStyle = choice(options, 'dateStyle', lengths)
  const timeStyle = choice(options, 'timeStyle', lengths)
  if (!dateStyle && !timeStyle) return Object.assign(styles, defaultsFor(styles, caller))
  if (Object.values(styles).some(Boolean)) throw new TypeError('dateStyle and timeStyle exclude options for fields')
  if (dateStyle && caller === 'toLocaleTimeString') throw new TypeError(`${caller} takes no dateStyle`)
  if (timeStyle && caller === 'toLocaleDateString') throw new TypeError(`${caller} takes no timeStyle`)
  return { dateStyle, timeStyle, ...dateStyles[dateStyle ?? ''], ...timeStyles[timeStyle ?? ''] }
}

export function stylesOf(options: Options, caller: Caller, cycleOfLocale = 'h12'): Styles {
  let hourCycle = choice(options, 'hourCycle', ['h11', 'h12', 'h23', 'h24']) ?? cycleOfLocale
  if (options.hour12 !== undefined) hourCycle = options.hour12 ? 'h12' : 'h23'
  const styles = requestedStyles(options, caller)
  if (!styles.hour) return styles
  styles.hourCycle = hourCycle
  if (!hasDayPeriod(styles)) styles.hour = '2-digit'
  styles.minute &&= '2-digit'
  styles.second &&= '2-digit'
  return styles
}

// resolvedStyles returns the part of resolvedOptions that is about fields.
export function resolvedStyles(styles: Styles): Options {
  const { hourCycle, dateStyle, timeStyle } = styles
  const resolved: Options = hourCycle ? { hourCycle, hour12: hasDayPeriod(styles) } : {}
  for (const name of dateStyle || timeStyle ? ['dateStyle', 'timeStyle'] : Object.keys(fieldOptions)) {
    if (styles[name]) resolved[name] = styles[name]
    if (name === 'second' && styles.fractionalSecondDigits) {
      resolved.fractionalSecondDigits = Number(styles.fractionalSecondDigits)
    }
  }
  return resolved
}
