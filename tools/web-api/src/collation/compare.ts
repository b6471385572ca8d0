// Unicode's root collation. Texts come from users, so a character that the table lacks is an error only where
// it decides the order.
import { choice, localeOf, optionsOf, otherThan } from '../intl/arguments'
import { keyOf, numericKeyOf } from './key'
import { beforeHan, unknownAt, unknownFrom, weightsOf } from './weights'

export function lacksCollation(what: string): never {
  throw new RangeError(`a node lacks the collation of ${what}: compare with < instead, or add a package for collation`)
}

// All letters of these scripts come after Georgian's first, and so after Latin, Greek and Cyrillic.
const laterLetter =
  /(?![\ufb00-\uffff])(?=\p{Lo})[\p{sc=Arab}\p{sc=Cans}\p{sc=Deva}\p{sc=Hang}\p{sc=Hani}\p{sc=Hebr}\p{sc=Hira}\p{sc=Kana}\p{sc=Mong}\p{sc=Tibt}]/u

// comesAfter reports whether a character that the table lacks is sure to come after a letter's weight.
function comesAfter(c: string, weight: number): boolean {
  if (/\p{Unified_Ideograph}/u.test(c)) return weight < beforeHan
  return laterLetter.test(c) && weight < weightsOf('ა')[0].charCodeAt(0)
}

// checkOrder throws unless the first difference of two levels is certain. Unknown weights are the highest.
function checkOrder(x: string, y: string, level: number): void {
  const [lower, higher] = x < y ? [x, y] : [y, x]
  let at = 0
  while (lower[at] === higher[at]) at++
  if (higher.charCodeAt(at) < unknownFrom) return
  const c = unknownAt(higher, at)
  if (level === 0 && comesAfter(c, lower.charCodeAt(at) || 0)) return
  lacksCollation(`U+${c.codePointAt(0)!.toString(16).toUpperCase()}`)
}

function comparer(levels: number[], key: typeof keyOf): (a: unknown, b: unknown) => number {
  return (a, b) => {
    const left = key(`${a}`)
    const right = key(`${b}`)
    for (let i = 0; i < levels.length; i++) {
      const x = left.weights[levels[i]]
      const y = right.weights[levels[i]]
      if (x === y) continue
      if (!left.certain || !right.certain) checkOrder(x, y, levels[i])
      return x < y ? -1 : 1
    }
    return 0
  }
}

// These languages have no rules of their own.
export const hasRootOrder = (locale: string): boolean =>
  /^(de|en|fr|id|it|ms|nl|pt|sw)(-[A-Z]{2})?$/.test(locale) && locale !== 'fr-CA'

const plain = { usage: 'sort', ignorePunctuation: false, collation: 'default', caseFirst: 'false' }
// For each sensitivity, the levels of Weights that count.
const levelsOf: Record<string, number[]> = { base: [0], accent: [0, 1], variant: [0, 1, 2], case: [0, 3] }
const sensitivities = Object.keys(levelsOf)

export function collator(locales: unknown, given: unknown) {
  const locale = localeOf(locales)
  const options = optionsOf(given)
  const sensitivity = choice(options, 'sensitivity', sensitivities) ?? 'variant'
  const lacking = hasRootOrder(locale) ? otherThan(options, plain) : locale
  if (lacking) return lacking
  const numeric = Boolean(options.numeric)
  return {
    compare: comparer(levelsOf[sensitivity], numeric ? numericKeyOf : keyOf),
    resolvedOptions() {
      // Whether a region is kept depends on the files of ICU.
      if (locale.includes('-') && locale !== 'en-US') lacksCollation(`${locale}, for resolvedOptions`)
      const { usage, ignorePunctuation, collation, caseFirst } = plain
      return { locale, usage, sensitivity, ignorePunctuation, collation, numeric, caseFirst }
    },
  }
}
