// The engine's toLocale methods ignore their arguments, and so return wrong values. These return the right
// value for en-US, and otherwise throw an error that says what to add.
import { localeOf } from './intl/arguments'
import { dateTimeFormat } from './intl/date-format'
import { numberFormat } from './intl/number'
import { lacksData } from './intl/refusal'
import { replace } from './lib/replace'

type Make = (locales: unknown, options: unknown) => { format(value: unknown): string } | string

// formatterOf makes the format for calls without arguments only once.
function formatterOf(service: string, make: Make) {
  const plain = make(undefined, undefined)
  return (value: unknown, locales: unknown, options: unknown): string => {
    const made = options === undefined && localeOf(locales) === 'en-US' ? plain : make(locales, options)
    return typeof made === 'string' ? lacksData(service, made) : made.format(value)
  }
}

for (const name of ['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString'] as const) {
  const format = formatterOf('DateTimeFormat', (locales, options) => dateTimeFormat(locales, options, name))
  replace(Date.prototype, {
    [name](locales?: unknown, options?: unknown) {
      const time = Date.prototype.getTime.call(this)
      return Number.isNaN(time) ? 'Invalid Date' : format(time, locales, options)
    },
  })
}

const formatNumber = formatterOf('NumberFormat', numberFormat)
for (const { prototype } of [Number, BigInt]) {
  replace(prototype, {
    toLocaleString(locales?: unknown, options?: unknown) {
      return formatNumber(Reflect.apply(prototype.valueOf, this, []), locales, options)
    },
  })
}

type Element = { toLocaleString(locales: unknown, options: unknown): unknown } | null | undefined

for (const prototype of [Array.prototype, Object.getPrototypeOf(Uint8Array.prototype)]) {
  replace(prototype, {
    toLocaleString(this: ArrayLike<Element>, locales?: unknown, options?: unknown) {
      const textOf = (e: Element): string =>
        e === undefined || e === null ? '' : `${e.toLocaleString(locales, options)}`
      return Array.from(this, textOf).join(',')
    },
  })
}

// Only these languages have rules of their own for case. Each has several codes.
const ownCase = /^(az|aze|azj|el|ell|gre|hy|hye|arm|lt|lit|tr|tur)\b/

for (const name of ['Lower', 'Upper'] as const) {
  replace(String.prototype, {
    [`toLocale${name}Case`](locales?: unknown) {
      const locale = localeOf(locales)
      if (ownCase.test(locale)) {
        throw new RangeError(`a node lacks the rules of ${locale} for case: replace the letters yourself`)
      }
      return String.prototype[`to${name}Case`].call(this)
    },
  })
}
