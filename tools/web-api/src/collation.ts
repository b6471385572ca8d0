// localeCompare and Intl.Collator. The engine's localeCompare orders by code point.
import { collator, hasRootOrder, lacksCollation } from './collation/compare'
import { constructorOf } from './intl/service'
import { replace } from './lib/replace'

const plain = collator(undefined, undefined)

replace(String.prototype, {
  localeCompare(other: unknown, locales?: unknown, options?: unknown) {
    if (this === undefined || this === null) throw new TypeError('localeCompare needs a string as this')
    const made = locales === undefined && options === undefined ? plain : collator(locales, options)
    return typeof made === 'string' ? lacksCollation(made) : made.compare(this, other)
  },
})

// A bundle imports this module after intl.ts, if it has that.
if (typeof Intl === 'object') {
  const service = { name: 'Collator', methods: ['compare'], make: collator, supports: hasRootOrder }
  replace(Intl, { Collator: constructorOf({ ...service, refuse: lacksCollation }) })
}
