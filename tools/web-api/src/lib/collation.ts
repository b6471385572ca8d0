// Unicode's root collation, for the Latin, Greek and Russian alphabets. Texts come from users, so another
// character is an error only where it decides the order.

function noCollation(): never {
  throw new RangeError(
    'a node collates only Latin, Greek and Russian letters, and only as English does: compare with < instead, or add a package for collation',
  )
}

const order =
  '\t\n\v\f\r _-–—,;:!¡?¿.\'"«»()[]{}§@*/\\&#%`^°©®+<=>|~$£¥€0123456789abcdefghiıjklmnopqrstuvwxyzþ' +
  'αβγδεζηθικλμνξοπρστυφχψωабвгдеєжзиійклмнопрстуфхцчшщъыьэюя'
// The last one marks a ligature.
const accents = '\u0301\u0300\u0306\u0302\u030c\u030a\u0308\u030b\u0303\u0307\u0338\u0327\u0328\u0304\u0335\u036f'
// These letters have no decomposition in Unicode, but sort as if they had.
const spelled: Record<string, string> = {
  ß: 's\u036fs',
  æ: 'a\u036fe',
  œ: 'o\u036fe',
  ø: 'o\u0338',
  đ: 'd\u0335',
  ł: 'l\u0335',
  ς: 'σ',
}
// These scripts come after all of order. Emoji come between its symbols and its digits.
const laterLetter = /(?=\p{Lo})[\p{sc=Arab}\p{sc=Deva}\p{sc=Hang}\p{sc=Hani}\p{sc=Hebr}\p{sc=Hira}\p{sc=Kana}]/u
const presentationForm = /[\ufb00-\uffff]/
const emoji = /[\u{1f300}-\u{1f3fa}\u{1f400}-\u{1f64f}\u{1f680}-\u{1f6c5}\u{1f910}-\u{1f9ff}]/u

// A weight that is not known is the character itself.
type Weight = number | string

// levels returns the weights of a text: by letter, then by accent, then by case.
function levels(text: string): Weight[][] {
  const [letters, marks, cases]: Weight[][] = [[], [], []]
  for (const [c] of text.normalize('NFD').matchAll(/[иИ]\u0306|./gsu)) {
    const lower = c.normalize('NFC').toLowerCase()
    const variant = lower === 'ς' ? 3 : 'ßæœ'.includes(lower) ? 1 : 0
    for (const part of spelled[lower] ?? lower) {
      const [letter, accent] = [order.indexOf(part), accents.indexOf(part)]
      const known = letter >= 0 || (accent >= 0 && c !== '\u036f')
      if (accent < 0 || !known) letters.push(known ? letter : c)
      marks.push(known ? accent + 1 : c)
      cases.push(known ? variant + (accent >= 0 || c === c.toLowerCase() ? 0 : 2) : c)
    }
  }
  return [letters, marks, cases]
}

// against compares a character whose weight is not known with a letter's weight, or with the end of a text.
function against(c: string, letter: number): number {
  if (laterLetter.test(c) && !presentationForm.test(c)) return 1
  if (emoji.test(c) && letter <= order.indexOf('.')) return 1
  return emoji.test(c) && letter >= order.indexOf('0') ? -1 : noCollation()
}

function compare(a: string, b: string, depths: number[]): number {
  const [left, right] = [levels(a), levels(b)]
  for (const level of depths) {
    for (let i = 0; i < Math.max(left[level].length, right[level].length); i++) {
      const [x = -1, y = -1] = [left[level][i], right[level][i]]
      if (x === y) continue
      if (typeof x === 'number' && typeof y === 'number') return Math.sign(x - y)
      if (level === 0 && typeof y === 'number') return against(x as string, y)
      return level === 0 && typeof x === 'number' ? -against(y as string, x) : noCollation()
    }
  }
  return 0
}

const sensitivities: Record<string, number[]> = { base: [0], accent: [0, 1], variant: [0, 1, 2] }
// These languages have no rules of their own.
const asEnglish = /^((de|en|it|nl|pt)(-[A-Z]{2})?|fr|fr-FR)$/

// collator returns the function that compares. Only that function throws.
export function collator(locales: unknown, options?: object): (a: unknown, b: unknown) => number {
  const { sensitivity = 'variant', ...others } = (options ?? {}) as { sensitivity?: string }
  const depths = sensitivities[sensitivity]
  const plain = Object.values(others).every(value => value === undefined)
  if (!depths || !plain || !asEnglish.test(String([locales ?? []].flat()[0] ?? 'en'))) return noCollation
  return (a, b) => compare(String(a), String(b), depths)
}
