// Intl for en-US. collation.ts adds Collator.
import './locale'
import { isEnglish, localeOf, type Options, optionsOf, otherThan } from './intl/arguments'
import { dateTimeFormat } from './intl/date-format'
import { Locale } from './intl/locale-class'
import { numberFormat, pluralRules } from './intl/number'
import { lacksData } from './intl/refusal'
import { constructorOf, type Service } from './intl/service'
import { install } from './lib/install'
import { replace } from './lib/replace'

const intl = Object.defineProperty({}, Symbol.toStringTag, { value: 'Intl', configurable: true })

function add(name: string, methods: string[], make: Service['make']): void {
  const refuse = (what: string): never => lacksData(name, what)
  // No locale is whole. To call one supported would tell a polyfill that it is not needed.
  const supports = (): boolean => false
  replace(intl, { [name]: constructorOf({ name, methods, make, supports, refuse }) })
}

// onlyDefaults makes a service that can tell its default options, and nothing else.
function onlyDefaults(defaults: Options): Service['make'] {
  return (locales, options) => {
    const locale = localeOf(locales)
    const lacking = isEnglish(locale) ? otherThan(optionsOf(options), defaults) : locale
    return lacking ?? { resolvedOptions: () => ({ locale, ...defaults }) }
  }
}

const formats = ['format', 'formatToParts']
const ranges = [...formats, 'formatRange', 'formatRangeToParts']

add('DateTimeFormat', ranges, dateTimeFormat)
add('NumberFormat', ranges, numberFormat)
add('PluralRules', ['select', 'selectRange'], pluralRules)
add('RelativeTimeFormat', formats, onlyDefaults({ style: 'long', numeric: 'always', numberingSystem: 'latn' }))
add('ListFormat', formats, onlyDefaults({ type: 'conjunction', style: 'long' }))
add('Segmenter', ['segment'], onlyDefaults({ granularity: 'grapheme' }))
add('DisplayNames', ['of'], localeOf)
replace(intl, { Locale })

install({ Intl: intl })
