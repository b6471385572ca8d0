// Dates in en-US.
import { isTimeValue } from '../lib/calendar'
import { isEnglish, localeOf, optionsOf, otherThan } from './arguments'
import { fieldTexts, localTime, type Styles } from './date-fields'
import { type Caller, resolvedStyles, stylesOf } from './date-options'
import { narrowSpace, patternOf } from './date-pattern'
import { missingZone } from './missing-zone'
import { type Part, textOf } from './parts'
import { lacksData } from './refusal'
import { lacksZone, type Zone, zoneOf } from './zone'

const plain = { numberingSystem: 'latn', formatMatcher: 'best fit', dayPeriod: undefined }

function timeOf(value: unknown): number {
  const time = value === undefined ? Date.now() : Math.trunc(value as number)
  if (!isTimeValue(time)) throw new RangeError('Invalid time value')
  return time
}

function lackingName({ timeZoneName }: Styles, zone: Zone): string | undefined {
  const lacking = timeZoneName?.endsWith('Generic') || (timeZoneName === 'long' && zone.id !== 'UTC')
  return lacking ? `the ${timeZoneName} name of ${zone.id}` : undefined
}

function refuseZone(zone: Zone, caller: Caller): never {
  const error = lacksZone(zone)
  if (caller === 'DateTimeFormat') missingZone.listener?.(error)
  throw error
}

export function dateTimeFormat(locales: unknown, given: unknown, caller: Caller = 'DateTimeFormat') {
  const locale = localeOf(locales)
  const [language, cycleOfLocale] = locale.split('-u-hc-')
  const options = optionsOf(given)
  const zone = zoneOf(options.timeZone)
  const styles = stylesOf(options, caller, cycleOfLocale)
  if (!isEnglish(language) || (cycleOfLocale && cycleOfLocale !== 'h23')) return locale
  if (cycleOfLocale && (options.hour12 !== undefined || options.hourCycle)) return `${locale} with another hour cycle`
  const { calendar = 'gregory' } = options
  // temporal-polyfill reads offsets from the parts of this format. Their order depends on the version of CLDR.
  const onlyParts = calendar === 'iso8601' && locale === 'en-u-hc-h23'
  if (calendar !== 'gregory' && !onlyParts) return `calendar: ${calendar}`
  const lacking = otherThan(options, plain) ?? lackingName(styles, zone)
  if (lacking) return lacking
  const pattern = patternOf(styles)
  if (!pattern) return `the fields ${JSON.stringify(styles)}`

  const formatToParts = (value: unknown): Part[] => {
    const time = timeOf(value)
    const local = localTime(time, zone.clockAt?.(time) ?? refuseZone(zone, caller))
    return pattern.map(item => {
      const field = fieldTexts[item]
      return field ? { type: item, value: field(local, styles) } : { type: 'literal', value: item }
    })
  }
  return {
    formatToParts,
    format(value: unknown) {
      if (onlyParts) lacksData('DateTimeFormat', `calendar: ${calendar}`)
      // V8 does the same, because programs parse this text.
      return textOf(formatToParts(value)).replace(narrowSpace, ' ')
    },
    resolvedOptions: () => ({
      locale,
      calendar,
      numberingSystem: 'latn',
      timeZone: zone.id,
      ...resolvedStyles(styles),
    }),
  }
}
