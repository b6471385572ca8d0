// Amounts as people write them. They become whole cents, without floating point.

export type Mark = '.' | ','

/** The most in one file. Sums up to it are exact in JavaScript's numbers. */
export const centsMax = 1e15

/** An amount whose meaning may depend on the file's decimal mark. */
export interface Written {
  /** The cents if the mark is a point, and if it is a comma. Undefined if the text is no number then. */
  '.'?: number
  ','?: number
}

const symbols: Record<string, string> = { EUR: '€', USD: '$', GBP: '£', JPY: '¥', INR: '₹', CHF: 'Fr.' }

/** The code and the symbol of a currency, in lower case. */
export const signsOf = (currency: string) => [currency, symbols[currency] ?? currency].map(s => s.toLowerCase())

// Groups have three digits, or two and a last of three as in India.
const shapes = {
  '.': /^(\d*|[1-9]\d{0,2}(?:[, ']\d{3})+|[1-9]\d?(?:,\d\d)+,\d{3})(?:\.(\d*))?$/,
  ',': /^(\d*|[1-9]\d{0,2}(?:[. ']\d{3})+)(?:,(\d*))?$/,
}

/** Returns the meanings of an amount, or the rest of a sentence that says why it has none. */
export function readAmount(value: string | number, signs: string[]): Written | string {
  if (typeof value === 'number') {
    if (value < 0) return 'is negative'
    const cents = value >= centsMax ? Number.POSITIVE_INFINITY : centsOf(value < 1e-6 ? '0' : String(value), '.')
    return { '.': cents, ',': cents }
  }
  let text = value
  if (!/^[\d.,]+$/.test(text)) {
    text = text.toLowerCase().replace(/\s/g, ' ').replace(/’/g, "'").replace(/^['+]/, '')
    for (const sign of signs) {
      if (text.startsWith(sign)) text = text.slice(sign.length).trim()
      else if (text.endsWith(sign)) text = text.slice(0, -sign.length).trim()
    }
    text = text.replace(/^(.*\d[.,])[-–]$/, '$100') // 1200,– and 1200.-
    if (text === '') return 'is empty. Write 0 if there is no exposure'
    if (/^[-−–(].*\d|\d[-−)]$/.test(text)) return 'is negative'
    // Excel saves 123456789012 as 1.23457E+11. So an exponent is read only if all whole digits are there.
    text = text.replace(/^(\d)([.,])(\d+)e\+?(\d+)$/, (all, first, mark, digits, power) =>
      Number(power) > digits.length ? all : `${first}${digits.slice(0, power)}${mark}${digits.slice(power)}0000`,
    )
    if (/^[\d.,]+e[+-]?\d+$/.test(text))
      return 'has an exponent, and may have lost digits. Format the column as numbers'
  }
  const written = { '.': centsOf(text, '.'), ',': centsOf(text, ',') }
  if (written['.'] === undefined && written[','] === undefined) return `is not a number in ${signs[0].toUpperCase()}`
  return written
}

function centsOf(text: string, mark: Mark): number | undefined {
  const found = shapes[mark].exec(text)
  if (!found || (found[1] === '' && !found[2])) return undefined
  const units = found[1].replace(/\D/g, '')
  const fraction = `${found[2] ?? ''}000`
  return Number(units + fraction.slice(0, 2)) + (fraction[2] >= '5' ? 1 : 0)
}

/** The mark that an amount proves: 1,5 and 1.234.567 prove a comma, and 1,234 proves nothing. */
export function markOf(written: Written): Mark | undefined {
  if (written['.'] === undefined) return ','
  return written[','] === undefined ? '.' : undefined
}

export function decimal(cents: number): string {
  const digits = String(cents).padStart(3, '0')
  return `${digits.slice(0, -2)}.${digits.slice(-2)}`
}
