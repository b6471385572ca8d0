// localeCompare and Intl.Collator. The engine's localeCompare orders by code point.
import { collator, hasRootOrder, lacksCollation } from './collation/compare'
import type { Options } from './intl/arguments'
import { constructorOf } from './intl/service'
import { replace } from './lib/replace'

const plain = collator(undefined, undefined)
let last = { locales: undefined as unknown, options: {} as Options, made: plain }

function isAsLast(locales: unknown, options: Options): boolean {
  const before = last.options
  return (
    locales === last.locales &&
    options.sensitivity === before.sensitivity &&
    options.numeric === before.numeric &&
    options.usage === undefined &&
    options.collation === undefined &&
    options.caseFirst === undefined &&
    options.ignorePunctuation === undefined &&
    options.localeMatcher === undefined
  )
}

// A sort passes the same arguments for each pair, and reading them costs more than comparing.
function collatorFor(locales: unknown, options: Options = {}): typeof plain {
  if (isAsLast(locales, options)) return last.made
  const made = collator(locales, options)
  const { sensitivity, numeric } = options
  // An array of locales can change before the next call.
  if (typeof made !== 'string' && typeof locales !== 'object')
    last = { locales, options: { sensitivity, numeric }, made }
  return made
}

replace(String.prototype, {
  localeCompare(other: unknown, locales?: unknown, options?: Options) {
    if (this === undefined || this === null) throw new TypeError('localeCompare needs a string as this')
    const made = locales === undefined && options === undefined ? plain : collatorFor(locales, options)
    return typeof made === 'string' ? lacksCollation(made) : made.compare(this, other)
  },
})

// A bundle imports this module after intl.ts, if it has that.
if (typeof Intl === 'object') {
  const service = { name: 'Collator', methods: ['compare'], make: collator, supports: hasRootOrder }
  replace(Intl, { Collator: constructorOf({ ...service, refuse: lacksCollation }) })
}
