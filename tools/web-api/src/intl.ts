// Intl without locale data. Packages often make a formatter that they never use, or only ask it for the
// default locale. So a constructor never throws, but a method does, unless it knows the right value.
import { collator } from './lib/collation'
import { install } from './lib/install'
import { day, decimal, isPlain, lacks } from './locale'

type Methods = Record<string, ((...values: never[]) => unknown) | undefined>

// service returns a constructor. methods has those that work for en-US without options; the others are undefined.
function service(name: string, methods: Methods): unknown {
  const refuse = (): never => lacks(`Intl.${name}`, `@formatjs/intl-${name.toLowerCase()}`)
  function Service(locales?: unknown, options?: object): object {
    const all: Methods = {
      resolvedOptions: () => ({ locale: 'en-US', numberingSystem: 'latn', calendar: 'gregory', timeZone: 'UTC' }),
      ...methods,
    }
    const made = Object.create(Service.prototype)
    for (const [method, plain] of Object.entries(all)) made[method] = (isPlain(locales, options) && plain) || refuse
    if (name === 'Collator') made.compare = collator(locales, options)
    return made
  }
  return Object.assign(Service, { supportedLocalesOf: refuse })
}

function date(value: Date | number = Date.now()): string {
  const d = new Date(value)
  if (!(d.getUTCFullYear() >= 1)) throw new RangeError('Invalid time value')
  return day(d)
}

// exact keeps all digits of a decimal string, such as an amount of money.
function exact(n: unknown): number | bigint | string {
  if (typeof n === 'bigint') return n
  const text = String(n).trim().toLowerCase().replace(/^\+/, '')
  const isDecimal = typeof n !== 'number' && /^-?(\d+\.?\d*|\.\d+)(e[+-]?\d{1,3})?$/.test(text)
  return isDecimal && Number.isFinite(Number(n)) ? text : Number(n)
}

const unknown = { format: undefined, formatToParts: undefined, formatRange: undefined }

install({
  Intl: {
    DateTimeFormat: service('DateTimeFormat', { ...unknown, format: date }),
    NumberFormat: service('NumberFormat', {
      ...unknown,
      format: (n: unknown) => decimal(exact(n)),
    }),
    Collator: service('Collator', {}),
    PluralRules: service('PluralRules', { select: (n: number) => (decimal(Math.abs(n)) === '1' ? 'one' : 'other') }),
    RelativeTimeFormat: service('RelativeTimeFormat', unknown),
    ListFormat: service('ListFormat', unknown),
    DisplayNames: service('DisplayNames', { of: undefined }),
    Segmenter: service('Segmenter', { segment: undefined }),
  },
})
