// Decimal numbers and their plural forms in en-US.
import { integer, isEnglish, localeOf, type Options, optionsOf, otherThan, tagsOf } from './arguments'
import { type Part, textOf } from './parts'

interface Digits {
  minimumIntegerDigits: number
  minimumFractionDigits: number
  maximumFractionDigits: number
}

function digitsOf(options: Options): Digits {
  const least = integer(options, 'minimumFractionDigits', 0, 100) ?? 0
  return {
    minimumIntegerDigits: integer(options, 'minimumIntegerDigits', 1, 21) ?? 1,
    minimumFractionDigits: least,
    maximumFractionDigits: integer(options, 'maximumFractionDigits', least, 100) ?? Math.max(least, 3),
  }
}

// decimalOf keeps all digits of a string, such as an amount of money. Of a number, it returns the shortest
// decimal form, which is what ICU rounds.
function decimalOf(given: unknown): string {
  const value = given instanceof Object ? given.valueOf() : given
  if (typeof value === 'bigint') return String(value)
  const n = Number(given)
  if (Object.is(n, -0)) return '-0'
  if (typeof value === 'number' || n === 0 || !Number.isFinite(n)) return String(n)
  const text = String(value).trim().toLowerCase().replace(/^\+/, '')
  if (/^0[box]/.test(text)) return String(BigInt(text))
  return Number(text) === n ? text : String(n)
}

// round returns the digits before and after the point. A half goes up.
function round(magnitude: string, digits: Digits): [string, string] {
  const places = digits.maximumFractionDigits
  const [mantissa, exponent = '0'] = magnitude.split('e')
  const [whole, fraction = ''] = mantissa.split('.')
  const shift = Number(exponent) - fraction.length + places
  const scale = 10n ** BigInt(Math.abs(shift))
  const exact = BigInt(whole + fraction)
  const units = shift >= 0 ? exact * scale : (exact + scale / 2n) / scale
  const text = String(units).padStart(places + digits.minimumIntegerDigits, '0')
  const point = text.length - places
  return [text.slice(0, point), text.slice(point).replace(/0+$/, '').padEnd(digits.minimumFractionDigits, '0')]
}

function partsOf(decimal: string, digits: Digits, grouped: boolean): Part[] {
  if (decimal === 'NaN') return [{ type: 'nan', value: 'NaN' }]
  if (decimal === 'Infinity') return [{ type: 'infinity', value: '∞' }]
  if (decimal[0] === '-') return [{ type: 'minusSign', value: '-' }, ...partsOf(decimal.slice(1), digits, grouped)]
  const [whole, fraction] = round(decimal, digits)
  const head = grouped ? whole.length % 3 || 3 : whole.length
  const parts = [{ type: 'integer', value: whole.slice(0, head) }]
  for (let at = head; at < whole.length; at += 3) {
    parts.push({ type: 'group', value: ',' }, { type: 'integer', value: whole.slice(at, at + 3) })
  }
  if (fraction) parts.push({ type: 'decimal', value: '.' }, { type: 'fraction', value: fraction })
  return parts
}

const rounding = {
  roundingMode: 'halfExpand',
  roundingIncrement: 1,
  trailingZeroDisplay: 'auto',
  roundingPriority: 'auto',
}
const plainDigits = {
  ...rounding,
  notation: 'standard',
  compactDisplay: 'short',
  minimumSignificantDigits: undefined,
  maximumSignificantDigits: undefined,
}
const plainNumber = {
  ...plainDigits,
  numberingSystem: 'latn',
  style: 'decimal',
  signDisplay: 'auto',
  currency: undefined,
  currencyDisplay: 'symbol',
  currencySign: 'standard',
  unit: undefined,
  unitDisplay: 'short',
}

// Applications validate a currency by making a formatter for it.
function checkCurrency({ style, currency }: Options): void {
  if (currency === undefined && style === 'currency') throw new TypeError('the style currency needs a currency')
  if (currency !== undefined && !/^[a-z]{3}$/i.test(`${currency}`)) {
    throw new RangeError(`"${currency}" is not a currency code, such as "EUR"`)
  }
}

export function numberFormat(locales: unknown, given: unknown) {
  const locale = localeOf(locales)
  const options = optionsOf(given)
  checkCurrency(options)
  const lacking = isEnglish(locale) ? otherThan(options, plainNumber) : locale
  if (lacking) return lacking
  const digits = digitsOf(options)
  const { useGrouping: grouping = 'auto' } = options
  const useGrouping = grouping === true ? 'always' : grouping || false
  if (useGrouping && useGrouping !== 'auto' && useGrouping !== 'always') return `useGrouping: ${useGrouping}`
  const formatToParts = (value: unknown): Part[] => partsOf(decimalOf(value), digits, useGrouping !== false)
  return {
    formatToParts,
    format: (value: unknown) => textOf(formatToParts(value)),
    resolvedOptions() {
      const { numberingSystem, style, notation, signDisplay } = plainNumber
      return { locale, numberingSystem, style, ...digits, useGrouping, notation, signDisplay, ...rounding }
    },
  }
}

export function pluralRules(locales: unknown, given: unknown) {
  const locale = localeOf(locales)
  const options = optionsOf(given)
  const lacking = isEnglish(locale) ? otherThan(options, { ...plainDigits, type: 'cardinal' }) : locale
  if (lacking) return lacking
  const digits = digitsOf(options)
  return {
    select(n: number) {
      const shown = textOf(partsOf(String(Math.abs(n)), digits, false))
      return /^0*1$/.test(shown) ? 'one' : 'other'
    },
    resolvedOptions() {
      // CLDR has the rules by language, so a requested region is dropped.
      const resolved = tagsOf(locales).length > 0 ? 'en' : locale
      return { locale: resolved, type: 'cardinal', ...digits, pluralCategories: ['one', 'other'] }
    },
  }
}
