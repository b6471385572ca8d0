// The order of a date's fields in en-US. Unusual sets of fields have no pattern here, because theirs change
// between versions of CLDR.
import { hasDayPeriod, isNumeric, type Styles } from './date-fields'

// A Pattern has the names of fields, and the text between them.
export type Pattern = string[]

export const narrowSpace = '\u202f'

function datePattern({ weekday, era, year, month, day }: Styles): Pattern | undefined {
  if (era && !(year && month && day)) return undefined
  if (!month) {
    const alone = [weekday && 'weekday', year && 'year', day && 'day'].filter(Boolean) as Pattern
    return alone.length <= 1 ? alone : undefined
  }
  if (weekday && !day) return undefined
  const pattern = weekday ? ['weekday', ', ', 'month'] : ['month']
  const beforeYear = day ? ', ' : ' '
  if (day) pattern.push(isNumeric(month) ? '/' : ' ', 'day')
  if (year) pattern.push(isNumeric(month) ? '/' : beforeYear, 'year')
  if (era) pattern.push(' ', 'era')
  return pattern
}

function timePattern(styles: Styles): Pattern | undefined {
  const { hour, minute, second, fractionalSecondDigits, timeZoneName } = styles
  if ((minute && !hour) || (second && !minute) || (fractionalSecondDigits && !second)) return undefined
  if (!hour) return timeZoneName ? ['timeZoneName'] : []
  if (timeZoneName && !minute && !hasDayPeriod(styles)) return undefined
  const pattern = ['hour']
  if (minute) pattern.push(':', 'minute')
  if (second) pattern.push(':', 'second')
  if (fractionalSecondDigits) pattern.push('.', 'fractionalSecond')
  if (hasDayPeriod(styles)) pattern.push(narrowSpace, 'dayPeriod')
  if (timeZoneName) pattern.push(' ', 'timeZoneName')
  return pattern
}

export function patternOf(styles: Styles): Pattern | undefined {
  const date = datePattern(styles)
  const time = timePattern(styles)
  if (!date || !time) return undefined
  if (date.length === 0 || time.length === 0) return date.concat(time)
  if (!styles.month) return undefined
  return date.concat(styles.month === 'long' ? ' at ' : ', ', time)
}
