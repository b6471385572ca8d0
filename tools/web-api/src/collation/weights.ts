// The weights of a character in Unicode's root collation. The tables are searched as they are, because a
// request needs only a few characters, and keeps nothing for the next request.
import { accents, capitals, exactly, exceptCase, hanRuns, letters, marked, variants } from './table'

// Each level is a text with one code unit for each weight, so that the engine can compare it.
export type Weights = [letter: string, accent: string, variant: string, capital: string]

const unit = String.fromCharCode
export const lowest = unit(1)

// From here on, two code units stand for a character whose weight is not known.
export const unknownFrom = 0xf000

function unknown(c: string): string {
  const code = c.codePointAt(0)!
  return unit(unknownFrom + (code >> 10), unknownFrom + 0x800 + (code & 0x3ff))
}

export const unknownWeights = (c: string): Weights => [unknown(c), unknown(c), unknown(c), unknown(c)]

// What is unknown on any level is also unknown on that of variants.
export const hasUnknown = ([, , variant]: Weights): boolean => /[\uf000-\uffff]/.test(variant)

// unknownAt returns the character of which a level has a code unit at this position.
export function unknownAt(level: string, position: number): string {
  const start = level.charCodeAt(position) & 0x800 ? position - 1 : position
  return String.fromCodePoint(((level.charCodeAt(start) - unknownFrom) << 10) + (level.charCodeAt(start + 1) & 0x3ff))
}

// ownAccent is an accent that no character has by itself, such as that which makes ß of ss. It comes after all others.
export const ownAccent = (rank: number): Weights => ['', unit(accents.length + 2 + rank), lowest, '']

// This weight is below that of each Han character, and above that of each other letter.
export const beforeHan = 2 * letters.length
const firstHan = 0x4e00
const lastHan = 0x9fff
// For the first character of each run, its weight.
let hanStarts: Uint16Array | undefined

function findHanStarts(): Uint16Array {
  const starts = new Uint16Array(lastHan - firstHan + 1)
  let weight = beforeHan + 1
  for (let i = 0; i < hanRuns.length; i += 2) {
    starts[hanRuns.charCodeAt(i) - firstHan] = weight
    weight += hanRuns.charCodeAt(i + 1) - hanRuns.charCodeAt(i) + 1
  }
  return starts
}

function hanWeight(index: number): number {
  hanStarts ??= findHanStarts()
  let start = index
  while (hanStarts[start] === 0) start--
  return hanStarts[start] + index - start
}

const plainLetter = (weight: number): Weights => [unit(weight), lowest, lowest, lowest]

function listed(c: string): Weights | undefined {
  const code = c.codePointAt(0)!
  if (code >= firstHan && code <= lastHan) return plainLetter(hanWeight(code - firstHan))
  if (code === 0xfffd) return plainLetter(unknownFrom - 1)
  if (!c.isWellFormed()) return undefined
  const letter = letters.indexOf(c)
  // The gaps leave room for numbers.
  if (letter >= 0) return plainLetter(2 * letter + 1)
  const accent = accents.indexOf(c)
  if (accent >= 0) return ['', unit(accent + 2), lowest, '']
  const at = variants.indexOf(c)
  if (at < 0) return undefined
  const first = variants.lastIndexOf('\n', at) + 1
  const plain = weightsOf(variants[first])
  return [plain[0], plain[1], unit(2 * (at - first) + 1), capitals.includes(c) ? unit(2) : plain[3]]
}

function spelled(c: string): Weights | undefined {
  if (exactly[c] !== undefined) return weightsOfText(exactly[c])
  if (marked[c]) {
    const [text, rank] = marked[c]
    return joined([weightsOf(text[0]), ownAccent(rank), weightsOfText(text.slice(1))])
  }
  const below = exceptCase[c]
  if (!below) return undefined
  const [letter, accent, variant] = weightsOfText(below)
  // It is sure to come after an ordinary first letter, but it may tie with a compatibility form.
  const step = below[0] === below[0].normalize('NFKD') ? 1 : 0
  return [letter, accent, unit(variant.charCodeAt(0) + step) + unknown(c), unknown(c)]
}

const known = new Map<string, Weights>()

export function weightsOf(c: string): Weights {
  let weights = known.get(c)
  if (!weights) {
    weights = spelled(c) ?? listed(c) ?? unknownWeights(c)
    known.set(c, weights)
  }
  return weights
}

export function joined(all: Weights[]): Weights {
  let [letter, accent, variant, capital] = ['', '', '', '']
  for (const weights of all) {
    letter += weights[0]
    accent += weights[1]
    variant += weights[2]
    capital += weights[3]
  }
  return [letter, accent, variant, capital]
}

const weightsOfText = (text: string): Weights => joined(Array.from(text, weightsOf))
