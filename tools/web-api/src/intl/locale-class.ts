// Intl.Locale, for its weeks. Without it, libraries silently start every week on Monday.
import { isEnglish, localeOf } from './arguments'
import { lacksData } from './refusal'

const hasISOWeeks = /^(cs|da|de|es|fi|fr|it|nb|nl|pl|sv|[a-z]{2}-(AT|BE|CH|CZ|DE|DK|ES|FI|FR|GB|IE|IT|LU|NL|NO|PL|SE))$/

export class Locale {
  readonly #tag: string

  constructor(tag: unknown, options?: unknown) {
    this.#tag = localeOf([tag])
    if (options !== undefined) lacksData('Locale', 'options')
    if (!isEnglish(this.#tag) && !hasISOWeeks.test(this.#tag)) lacksData('Locale', this.#tag)
  }

  toString(): string {
    return this.#tag
  }

  get baseName(): string {
    return this.#tag
  }

  get language(): string {
    return this.#tag.split('-')[0]
  }

  get region(): string | undefined {
    return this.#tag.split('-')[1]
  }

  get weekInfo(): object {
    const weekend = [6, 7]
    return isEnglish(this.#tag) ? { firstDay: 7, weekend, minimalDays: 1 } : { firstDay: 1, weekend, minimalDays: 4 }
  }
}

for (const name of 'maximize minimize calendars collations hourCycles numberingSystems numeric textInfo timeZones'.split(
  ' ',
)) {
  Object.defineProperty(Locale.prototype, name, { get: () => lacksData('Locale', name), configurable: true })
}
