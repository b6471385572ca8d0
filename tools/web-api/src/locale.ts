// The engine ignores locales, options and time zones, and so returns wrong values. These functions return
// the right value for en-US in UTC without options, and otherwise throw an error that says what to add.
import { collator } from './lib/collation'

export function lacks(what: string, packages: string): never {
  throw new RangeError(
    `${what} needs locale data, which a node lacks: install ${packages} and the polyfills that it requires, and import their polyfill-force.js and locale data first`,
  )
}

const isEnglish = (locales: unknown): boolean => ['en', 'en-US'].includes(String([locales ?? []].flat()[0] ?? 'en'))

// isPlain reports whether a call asks for nothing but the defaults.
export function isPlain(locales: unknown, options: object | undefined): boolean {
  const isDefault = ([name, value]: [string, unknown]): boolean =>
    value === undefined || (name === 'timeZone' && value === 'UTC')
  return isEnglish(locales) && Object.entries(options ?? {}).every(isDefault)
}

function replace<T>(prototype: object, name: string, method: (this: T, ...rest: never[]) => unknown): void {
  Object.defineProperty(prototype, name, { value: method, writable: true, configurable: true })
}

const two = (n: number): string => String(n).padStart(2, '0')
export const day = (d: Date): string => `${d.getUTCMonth() + 1}/${d.getUTCDate()}/${d.getUTCFullYear()}`
const time = (d: Date): string =>
  `${d.getUTCHours() % 12 || 12}:${two(d.getUTCMinutes())}:${two(d.getUTCSeconds())} ${d.getUTCHours() < 12 ? 'AM' : 'PM'}`

const formats = {
  toLocaleDateString: day,
  toLocaleTimeString: time,
  toLocaleString: (d: Date) => `${day(d)}, ${time(d)}`,
}
for (const [name, format] of Object.entries(formats)) {
  replace(Date.prototype, name, function (this: Date, locales?: unknown, options?: object) {
    if (Number.isNaN(this.getTime())) return 'Invalid Date'
    if (!isPlain(locales, options) || this.getUTCFullYear() < 1)
      lacks(`Date's ${name}`, '@formatjs/intl-datetimeformat')
    return format(this)
  })
}

// decimal has at most three digits after the point. It rounds the shortest decimal form of a number, as ICU does.
// A string must be a decimal number.
export function decimal(n: number | bigint | string): string {
  if (typeof n === 'number' && !Number.isFinite(n)) return String(n).replace('Infinity', '∞')
  const [digits, exponent = '0'] = String(n).replace(/^-/, '').split('e')
  const [whole, fraction = ''] = digits.split('.')
  const shift = Number(exponent) - fraction.length + 3
  const scale = 10n ** BigInt(Math.abs(shift))
  const thousandths = shift >= 0 ? BigInt(whole + fraction) * scale : (BigInt(whole + fraction) + scale / 2n) / scale
  const rest = `.${String(thousandths % 1000n).padStart(3, '0')}`.replace(/\.?0*$/, '')
  const sign = String(n).startsWith('-') || Object.is(n, -0) ? '-' : ''
  return sign + String(thousandths / 1000n).replace(/\B(?=(\d{3})+$)/g, ',') + rest
}

for (const { name, prototype } of [Number, BigInt]) {
  replace(prototype, 'toLocaleString', function (this: number | bigint, locales?: unknown, options?: object) {
    return isPlain(locales, options)
      ? decimal(this.valueOf())
      : lacks(`${name}'s toLocaleString`, '@formatjs/intl-numberformat')
  })
}

replace(String.prototype, 'localeCompare', function (this: string, other: unknown, locales?: string, options?: object) {
  return collator(locales, options)(this, other)
})

// Only these languages have other rules for case.
for (const name of ['Lower', 'Upper'] as const) {
  replace(String.prototype, `toLocale${name}Case`, function (this: string, locales?: unknown) {
    const language = String([locales ?? []].flat()[0])
    if (/^(az|el|hy|lt|tr)\b/i.test(language))
      throw new RangeError(`a node lacks the rules of ${language} for case: replace the letters yourself`)
    return String(this)[`to${name}Case`]()
  })
}
