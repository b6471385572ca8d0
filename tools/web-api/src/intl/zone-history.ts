// The offsets of one time zone. A request keeps nothing for the next one, so only as much is decoded as a
// date needs: nothing for the present rules, and the past from the newest period backwards.
import type { Clock, ClockAt } from './zone'

// A change takes place at the first time after `earliest`, which counts from 1 March, that has this time of week.
type YearlyChange = [earliest: number, timeOfWeek: number, clock: number]

// All times are in seconds. From `since` on, the two yearly changes apply, or else the first clock.
// `past` has the periods before that, newest first. Each is a capital letter for its clock, and its length in
// base 36: hours, and seconds after a point. The oldest has no length.
export type History = [clocks: Clock[], since: number, yearly: YearlyChange[], past: string]

const week = 7 * 24 * 3600
const period = /([A-Z])([\da-z]*)\.?([\da-z]*)/y

function timeOf([earliest, timeOfWeek]: YearlyChange, year: number): number {
  const from = Date.UTC(year, 2) / 1000 + earliest
  return from + ((((timeOfWeek - from) % week) + week) % week)
}

function yearlyClock([first, second]: YearlyChange[], at: number): number {
  const year = new Date(at * 1000).getUTCFullYear()
  const [, , clock] = at >= timeOf(first, year) && at < timeOf(second, year) ? first : second
  return clock
}

export function readHistory([clocks, since, yearly, past]: History): ClockAt {
  const decoded: { start: number; clock: number }[] = []
  let start = since
  let position = 0

  function pastClock(at: number): number {
    while (start > at) {
      period.lastIndex = position
      const [whole, letter, hours, seconds] = period.exec(past)!
      position += whole.length
      start -= hours ? parseInt(hours, 36) * 3600 + parseInt(seconds || '0', 36) : Infinity
      decoded.push({ start, clock: parseInt(letter, 36) - 10 })
    }
    return decoded.find(p => p.start <= at)!.clock
  }

  return milliseconds => {
    const at = Math.floor(milliseconds / 1000)
    if (past && at < since) return clocks[pastClock(at)]
    return clocks[yearly.length > 0 ? yearlyClock(yearly, at) : 0]
  }
}
