// The fields that a date's text has given.
import { cycle, isTimeValue } from '../lib/calendar'

export const isDay = (n: number): boolean => n >= 1 && n <= 31

export const millisecondsOf = (fraction: string): number => Number(fraction.slice(0, 3).padEnd(3, '0'))

// timeOf returns NaN for a field that is out of range. As in V8, 30 February is a day in March.
export function timeOf([year, month, day]: number[], time: number[], minutesAhead: number): number {
  const [hour = 0, minute = 0, second = 0, millisecond = 0] = time
  const isEndOfDay = hour === 24 && minute + second + millisecond === 0
  const isTime = hour < 24 && minute < 60 && second < 60 && millisecond < 1000
  if (month < 1 || month > 12 || !isDay(day) || !(isTime || isEndOfDay)) return NaN
  // Date.UTC would take the year 99 for 1999, and would check the range before the offset is applied.
  const cycles = Math.floor((year - 2000) / 400)
  const local = Date.UTC(year - cycles * 400, month - 1, day, hour, minute, second, millisecond) + cycles * cycle
  const utc = local - minutesAhead * 60000
  return isTimeValue(utc) ? utc : NaN
}
