// Dates that are not in ISO 8601, such as "Jan 5, 2021 3:04 PM EST", by the rules of V8.
import { isDay, millisecondsOf, timeOf } from './fields'

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
// The hours behind UTC. V8 lacks Europe's zones, but the engine knows them, and stored dates may have them.
const america = { edt: 4, est: 5, cdt: 5, cst: 6, mdt: 6, mst: 7, pdt: 7, pst: 8 }
const europe = { wet: 0, west: -1, cet: -1, cest: -2, eet: -2, eest: -3 }
const zoneHours = new Map(Object.entries({ z: 0, ut: 0, utc: 0, gmt: 0, ...america, ...europe }))

const isNumber = (token: string): boolean => token[0] >= '0' && token[0] <= '9'
const isWord = (token: string): boolean => token >= 'A' && token.trim() !== ''
const isSign = (token: string): boolean => token === '+' || token === '-'

// tokensOf returns numbers, words and single characters. Of a comment, only the opening parenthesis remains.
function tokensOf(text: string): string[] {
  const tokens: string[] = []
  let depth = 0
  for (const token of text.match(/\d+|[^\0-@\s]+|./gs) ?? []) {
    if (depth === 0) tokens.push(token.toLowerCase())
    if (token === '(') depth++
    if (token === ')' && depth > 0) depth--
  }
  return tokens
}

// The methods that read return false if the text is not a date.
class Reader {
  private position = 0
  private hasNumber: boolean
  private namedMonth = 0
  private readonly time: number[] = []
  private dayPeriod?: string
  private offset?: { sign: number; hours: number; minutes?: number }

  constructor(
    private readonly date: number[],
    private readonly tokens: string[],
  ) {
    this.hasNumber = date.length > 0
  }

  parse(): number {
    while (this.peek() !== '') {
      const valid = this.read(this.next())
      if (!valid) return NaN
    }
    if (this.date.length === 0) return NaN
    if (this.dayPeriod) {
      if (this.time[0] > 12) return NaN
      this.time[0] = (this.time[0] % 12) + (this.dayPeriod === 'pm' ? 12 : 0)
    }
    const [year, month, day] = this.orderedDate()
    const { sign = 1, hours = 0, minutes = 0 } = this.offset ?? {}
    return timeOf([fullYear(year), month, day], this.time, sign * (hours * 60 + minutes))
  }

  private orderedDate(): number[] {
    const [first, second = 1, third = 1] = this.date
    if (this.namedMonth) return isDay(first) ? [second, this.namedMonth, first] : [first, this.namedMonth, second]
    return isDay(first) ? [third, first, second] : [first, second, third]
  }

  private peek(): string {
    return this.tokens[this.position] ?? ''
  }

  private next(): string {
    return this.tokens[this.position++] ?? ''
  }

  private skip(token: string): boolean {
    const found = this.peek() === token
    if (found) this.position++
    return found
  }

  private read(token: string): boolean {
    if (isNumber(token)) {
      this.hasNumber = true
      return this.peek() === ':' ? this.readTimeField(Number(token)) : this.readNumber(Number(token))
    }
    if (isWord(token)) return this.readWord(token)
    const isUTC = this.offset?.hours === 0 && this.offset.minutes === 0
    if (isSign(token) && (isUTC || this.time.length > 0)) return this.readOffset(token === '-' ? -1 : 1)
    return !(this.hasNumber && (isSign(token) || token === ')'))
  }

  private readTimeField(n: number): boolean {
    this.skip(':')
    this.time.push(n)
    const lacksMinutes = this.skip(':')
    if (lacksMinutes) {
      this.time.push(0)
      return this.time.length === 2
    }
    this.skip('.')
    return this.time.length <= 4
  }

  private readNumber(n: number): boolean {
    const hasPoint = this.skip('.')
    const limitOfNextField = [0, 60, 60, 1000, 0][this.time.length]
    const fitsTime = n < limitOfNextField
    if (fitsTime && hasPoint) {
      const fraction = this.next()
      this.endTime(n, millisecondsOf(fraction))
      return isNumber(fraction)
    }
    if (this.offset && this.offset.minutes === undefined && n < 60) {
      this.offset.minutes = n
      return true
    }
    if (fitsTime) {
      this.endTime(n)
      return /^[\sz+-]?$/.test(this.peek())
    }
    this.date.push(n)
    this.skip('-')
    return this.date.length <= 3
  }

  private endTime(...fields: number[]): void {
    this.time.push(...fields, 0, 0)
    this.time.length = 4
  }

  private readWord(word: string): boolean {
    const month = months.indexOf(word.slice(0, 3)) + 1
    const hours = zoneHours.get(word)
    if ((word === 'am' || word === 'pm') && this.time.length > 0) {
      this.dayPeriod = word
    } else if (month) {
      this.namedMonth = month
      this.skip('-')
    } else if (hours !== undefined && this.hasNumber) {
      this.offset = { sign: -1, hours, minutes: 0 }
    } else {
      // Other words, such as the weekday, may come before the first number.
      return !this.hasNumber && !isNumber(this.peek())
    }
    return true
  }

  private readOffset(sign: number): boolean {
    const digits = isNumber(this.peek()) ? this.next() : ''
    const n = Number(digits)
    if (this.peek() === ':') {
      this.offset = { sign, hours: n }
      return true
    }
    if (digits.length <= 2) this.offset = { sign, hours: n, minutes: 0 }
    else this.offset = { sign, hours: Math.floor(n / 100), minutes: n % 100 }
    return digits.length >= 1 && digits.length <= 4
  }
}

function fullYear(year: number): number {
  if (year < 0 || year > 99) return year
  return year + (year < 50 ? 2000 : 1900)
}

// parseFreeForm reads the text that follows the first numbers of a date.
export const parseFreeForm = (date: number[], text: string): number => new Reader(date, tokensOf(text)).parse()
