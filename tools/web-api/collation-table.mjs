// @ts-check
// Prints src/collation/table.ts: Unicode's root collation, as the ICU of this Node.js has it. The table is kept in
// the repository, so that bundles do not depend on the version of Node.js.
//
//   node collation-table.mjs > src/collation/table.ts

const [byLetter, byAccent, byCase, byVariant] = /** @type {const} */ (['base', 'accent', 'case', 'variant']).map(
  sensitivity => new Intl.Collator('en', { sensitivity }).compare,
)

/** @param {number[]} ends */
const range = ([first, last]) => Array.from({ length: last - first + 1 }, (_, i) => String.fromCodePoint(first + i))

const blocks = [
  [0x0000, 0x07bf], // Latin, Greek, Cyrillic, Armenian, Hebrew, Arabic, Syriac, Thaana
  [0x0900, 0x0eff], // the scripts of India, Sinhala, Thai, Lao
  [0x1000, 0x137f], // Myanmar, Georgian, Hangul, Ethiopic
  [0x1780, 0x17ff], // Khmer
  [0x1c90, 0x1cbf], // Georgian capitals
  [0x1e00, 0x22ff], // more Latin and Greek, punctuation, currencies, arrows, mathematics
  [0x25a0, 0x27bf], // shapes and symbols
  [0x2b50, 0x2b55],
  [0x2d30, 0x2d7f], // Tifinagh
  [0x3000, 0x312f], // kana, Bopomofo
  [0x4e00, 0x9fff], // Han
  [0xa78b, 0xa78c], // the saltillo, which is an apostrophe
  [0xfb00, 0xfb04], // ligatures
  [0xfe00, 0xfe0f], // variation selectors
  [0xfeff, 0xff9f], // full and half widths
  [0x1f1e6, 0x1f1ff], // flags
  [0x1f300, 0x1f6ff], // emoji
  [0x1f900, 0x1faff],
].flatMap(range)
const emoji = range([0x2000, 0x1faff]).filter(c => /\p{Emoji}/u.test(c))
const characters = [...new Set([...blocks, ...emoji])].filter(c => /\P{Cn}/u.test(c) && c === c.normalize('NFC'))

/** A contraction, such as й, sorts otherwise than its parts. U+034F keeps those apart. @param {string} c */
const isContraction = c => byVariant(c, [...c.normalize('NFD')].join('\u034f')) !== 0

const sorted = characters.filter(c => c === c.normalize('NFD') || isContraction(c)).sort(byVariant)

// Each group has the characters that differ only in case or width.
/** @type {string[][]} */
const accents = []
/** @type {string[][]} */
const letters = []
// These sort like other text: exactly, except for case, and with an accent that no character has by itself.
/** @type {Record<string, string>[]} */
const [exactly, exceptCase, exceptAccents] = [{}, {}, {}]

/** @param {string[]} group @param {string} c */
function join(group, c) {
  const last = group[group.length - 1]
  if (byVariant(last, c) === 0) exactly[c] = last
  else group.push(c)
}

/** @type {string[]} */
const compounds = []
for (const c of sorted) {
  const groups = byLetter(c, '') === 0 ? accents : letters
  const group = groups.at(-1)
  if (byVariant(c, '') === 0) exactly[c] = ''
  else if (group && byAccent(group[0], c) === 0) join(group, c)
  // U+FFFF sorts after every letter, so this finds what starts with the group's letter.
  else if (group && groups === letters && byLetter(c, `${group[0]}\uffff`) < 0) compounds.push(c)
  else groups.push([c])
}

/** spell returns the letters that a compound consists of, or none if one is not in the table. @param {string} c */
function spell(c) {
  /** @type {string[][]} */
  const spelling = []
  let text = ''
  while (byLetter(text, c) !== 0) {
    const next = letters.findIndex(([letter]) => byLetter(`${text}\u034f${letter}`, c) > 0)
    if (next <= 0) return []
    spelling.push(letters[next - 1])
    text += `\u034f${letters[next - 1][0]}`
  }
  return spelling
}

for (const c of compounds) {
  const spelling = spell(c)
  if (spelling.length === 0) continue
  const plain = spelling.map(([letter]) => letter).join('')
  const accented = spelling[0].flatMap(letter => accents.map(([accent]) => letter + accent))
  const candidates = [c.normalize('NFKD'), plain, ...accented].filter(text => text !== c && byAccent(text, c) === 0)
  const exact = candidates.find(text => byVariant(text, c) === 0)
  if (exact) exactly[c] = exact
  else if (candidates.length > 0) addAfter(c, spelling[0], candidates[0].slice(1))
  else exceptAccents[c] = c === c.toLowerCase() ? plain : plain.toUpperCase()
}

/** @param {string} c @param {string[]} firstLetters @param {string} rest */
function addAfter(c, firstLetters, rest) {
  const below = firstLetters.filter(letter => byVariant(letter + rest, c) < 0).at(-1)
  if (below) exceptCase[c] = below + rest
}

/** rank counts the lower characters of exceptAccents with the same first letter. @param {string} c */
function rank(c) {
  const own = exceptAccents[c]
  const peers = Object.entries(exceptAccents).filter(([, text]) => byLetter(text[0], own[0]) === 0)
  return peers.filter(([peer, text]) => byAccent(peer + own.slice(1), c + text.slice(1)) < 0).length
}

const marked = Object.entries(exceptAccents).map(([c, text]) => [c, [text, rank(c)]])

/** runsOf returns the first and the last of each run of consecutive characters. @param {string[]} all */
function runsOf(all) {
  /** @param {number} i */
  const follows = i => all[i]?.codePointAt(0) === Number(all[i - 1]?.codePointAt(0)) + 1
  return all.map((c, i) => (follows(i) ? '' : c) + (follows(i + 1) ? '' : c)).join('')
}

/** print escapes what a reader could not see. @param {string} comment @param {string} name @param {unknown} value */
function print(comment, name, value) {
  const element = name === 'marked' ? '[string, number]' : 'string'
  const type = typeof value === 'string' ? '' : `: Record<string, ${element} | undefined>`
  const text = JSON.stringify(value).replace(/(?! )[\p{C}\p{Z}\p{DI}]/gu, c => `\\u{${c.codePointAt(0)?.toString(16)}}`)
  console.log(`\n// ${comment}\nexport const ${name}${type} = ${text}`)
}

const { cldr } = Reflect.get(globalThis, 'process').versions
const order = letters.map(([letter]) => letter)
const han = order.filter(c => c >= '\u4e00' && c <= '\u9fff')
const capitals = letters.flatMap(group => group.filter(c => byCase(c, group[0]) > 0))
const variants = [...accents, ...letters].filter(group => group.length > 1).map(group => `\n${group.join('')}`)

console.log(`// Code generated by collation-table.mjs from CLDR ${cldr} (Unicode-3.0). DO NOT EDIT.`)
// The build keeps a comment of this form, so each bundle has the credit.
console.log(`//! The sort order is that of CLDR ${cldr}. Copyright Unicode, Inc., under the licence Unicode-3.0.`)
print('Accents, in order.', 'accents', accents.map(([accent]) => accent).join(''))
print(
  'Spaces, punctuation, symbols, digits and letters, in order.',
  'letters',
  order.slice(0, order.indexOf(han[0])).join(''),
)
print('Han follows. Each pair is the first and the last of consecutive characters.', 'hanRuns', runsOf(han))
print('Each line has a letter or an accent, and its other cases and widths in order.', 'variants', variants.join(''))
print('The variants that count as capitals.', 'capitals', capitals.join(''))
print('Characters that sort like other text.', 'exactly', exactly)
print('These come just after the text, as another case does.', 'exceptCase', exceptCase)
print('These have an accent of their own after the first letter, with its rank.', 'marked', Object.fromEntries(marked))
print('Characters that sort otherwise than their decomposition.', 'contractions', sorted.filter(isContraction).join(''))
