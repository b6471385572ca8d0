// The arguments `locales` and `options`, as ECMA-402 reads them.

export type Options = Record<string, unknown>

const language = '([a-z]{2,3}|[a-z]{5,8})(-[a-z]{4})?(-[a-z]{2}|-\\d{3})?(-[a-z\\d]{5,8}|-\\d[a-z\\d]{3})*'
const extensions = '(-[a-wyz\\d](-[a-z\\d]{2,8})+)*(-x(-[a-z\\d]{1,8})+)?'
const languageTag = new RegExp(`^${language}${extensions}$`, 'i')

function tagOf(locale: unknown): string {
  if (typeof locale !== 'string' && Object(locale) !== locale) throw new TypeError('a locale must be a string')
  const tag = String(locale)
  if (!languageTag.test(tag)) throw new RangeError(`"${tag}" is not a language tag, such as "en-US"`)
  const [first, ...rest] = tag.toLowerCase().split('-')
  if (rest[0]?.length === 2) rest[0] = rest[0].toUpperCase()
  return [first, ...rest].join('-')
}

export function tagsOf(locales: unknown): string[] {
  if (locales === undefined) return []
  // A polyfill's Intl.Locale has a baseName.
  if (typeof locales === 'string' || 'baseName' in Object(locales)) return [tagOf(locales)]
  return [...new Set(Array.from(locales as ArrayLike<unknown>, tagOf))]
}

// localeOf returns the first choice. A later one is no answer: with all data, the first would win.
export function localeOf(locales: unknown): string {
  if (locales === undefined || locales === 'en-US') return 'en-US'
  return tagsOf(locales)[0] ?? 'en-US'
}

export const isEnglish = (locale: string): boolean => locale === 'en-US' || locale === 'en'

export function optionsOf(given: unknown): Options {
  if (given === null) throw new TypeError('the options must not be null')
  const options = Object(given)
  choice(options, 'localeMatcher', ['lookup', 'best fit'])
  return options
}

export function choice(options: Options, name: string, allowed: string[]): string | undefined {
  if (options[name] === undefined) return undefined
  const value = `${options[name]}`
  if (!allowed.includes(value)) throw new RangeError(`the option ${name} is "${value}": use ${allowed.join(', ')}`)
  return value
}

export function integer(options: Options, name: string, least: number, most: number): number | undefined {
  if (options[name] === undefined) return undefined
  const value = Number(options[name])
  if (!(value >= least && value <= most))
    throw new RangeError(`the option ${name} is ${value}: use ${least} to ${most}`)
  return Math.floor(value)
}

// otherThan names the first option that is set to something else than its only known value.
export function otherThan(options: Options, known: Options): string | undefined {
  for (const name in known) {
    const value = options[name]
    if (value !== undefined && value !== known[name]) return `${name}: ${String(value)}`
  }
  return undefined
}
