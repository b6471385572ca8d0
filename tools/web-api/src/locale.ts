// The engine ignores locales, options and time zones, and so returns wrong values. These functions return
// the right value for en-US in UTC without options, and otherwise throw an error that says what to add.

export function lacks(what: string, packages: string): never {
  throw new RangeError(
    `${what} needs locale data, which a node lacks: install ${packages}, and import its polyfill-force.js and locale data first`,
  )
}

export function noCollation(): never {
  throw new RangeError(
    'a node collates only ASCII and accented Latin letters, for en-US without options: compare with < instead, or add a package for collation',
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
export function decimal(n: number | bigint): string {
  if (typeof n === 'number' && !Number.isFinite(n)) return String(n).replace('Infinity', '∞')
  const [digits, exponent = '0'] = String(n).replace(/^-/, '').split('e')
  const [whole, fraction = ''] = digits.split('.')
  const shift = Number(exponent) - fraction.length + 3
  const scale = 10n ** BigInt(Math.abs(shift))
  const thousandths = shift >= 0 ? BigInt(whole + fraction) * scale : (BigInt(whole + fraction) + scale / 2n) / scale
  const rest = `.${String(thousandths % 1000n).padStart(3, '0')}`.replace(/\.?0*$/, '')
  return (n < 0 || Object.is(n, -0) ? '-' : '') + String(thousandths / 1000n).replace(/\B(?=(\d{3})+$)/g, ',') + rest
}

for (const { name, prototype } of [Number, BigInt]) {
  replace(prototype, 'toLocaleString', function (this: number | bigint, locales?: unknown, options?: object) {
    return isPlain(locales, options)
      ? decimal(this.valueOf())
      : lacks(`${name}'s toLocaleString`, '@formatjs/intl-numberformat')
  })
}

// The order of Unicode's root collation: of ASCII, and of the accents of Latin letters.
const order = '\t\n\v\f\r _-,;:!?.\'"()[]{}@*/\\&#%`^+<=>|~$0123456789abcdefghijklmnopqrstuvwxyz'
const accents = '\u0301\u0300\u0306\u0302\u030c\u030a\u0308\u030b\u0303\u0307\u0327\u0328\u0304'

// levels returns the weights of a text: by letter, then by accent, then by case.
function levels(text: string): number[][] {
  const weights: number[][] = [[], [], []]
  for (const c of text.normalize('NFD')) {
    const [letter, accent] = [order.indexOf(c.toLowerCase()), accents.indexOf(c)]
    if (letter < 0 && accent < 0) noCollation()
    if (letter >= 0) weights[0].push(letter)
    weights[1].push(accent + 1)
    weights[2].push(c === c.toLowerCase() ? 0 : 1)
  }
  return weights
}

export function compare(a: string, b: string): number {
  if (a === b) return 0
  const [x, y] = [levels(a), levels(b)]
  for (const [level, left] of x.entries()) {
    const right = y[level]
    const at = left.findIndex((weight, i) => weight !== right[i])
    const difference = at < 0 || at >= right.length ? left.length - right.length : left[at] - right[at]
    if (difference) return Math.sign(difference)
  }
  return 0
}

replace(String.prototype, 'localeCompare', function (this: string, other: unknown, locales?: string, options?: object) {
  return isPlain(locales, options) ? compare(String(this), String(other)) : noCollation()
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
