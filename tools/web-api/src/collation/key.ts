// The sort key of a text: the weights of its characters, with the rules that look at several of them.
import { contractions } from './table'
import { joined, lowest, ownAccent, unknownWeights, hasUnknown, type Weights, weightsOf } from './weights'

const decomposable = new RegExp(`[^${contractions}]+`, 'g')
// Thai and Lao write some vowels before their consonant, and can write the vowel am as two characters.
const leadingVowel = /[\u0e40-\u0e44][\u0e01-\u0e2e]|[\u0ec0-\u0ec4][\u0e81-\u0eae\u0edc-\u0edf]/g

function normalized(text: string): string {
  if (/^[ -~]*$/.test(text)) return text
  return text
    .normalize('NFC')
    .replace(decomposable, run => run.normalize('NFD'))
    .replace(leadingVowel, pair => pair[1] + pair[0])
    .replaceAll('\u0e4d\u0e32', '\u0e33')
    .replaceAll('\u0ecd\u0eb2', '\u0eb3')
}

function textKey(text: string): Weights {
  const all: Weights[] = []
  let before = ''
  for (const c of text) {
    const isCatalanDot = c === '·' && (before === 'l' || before === 'L')
    all.push(isCatalanDot ? ownAccent(0) : weightsOf(c))
    before = c
  }
  return joined(all)
}

const [zero] = weightsOf('0')
const [nine] = weightsOf('9')
// ICU reads a longer run of digits as several numbers.
const longestNumber = 254

// numberKey sorts numbers by their length first. They come before other characters with a digit's weight, such as ².
function numberKey(text: string): Weights {
  const [digits] = textKey(text)
  const lacksDigits = [...digits].some(digit => digit > nine)
  if (lacksDigits) return joined(Array.from(text, unknownWeights))
  const numbers: Weights[] = []
  for (let at = 0; at < digits.length; at += longestNumber) {
    while (digits[at] === zero && at < digits.length - 1) at++
    const number = digits.slice(at, at + longestNumber)
    numbers.push([String.fromCharCode(zero.charCodeAt(0) - 1, number.length) + number, lowest, lowest, lowest])
  }
  return joined(numbers)
}

function numericKey(text: string): Weights {
  const runs = text.split(/(\p{Nd}+)/u)
  return joined(runs.map((run, i) => (i % 2 ? numberKey(run) : textKey(run))))
}

export interface Key {
  weights: Weights
  certain: boolean
}

// A sort asks for each key many times. This many characters of text keep their keys.
const rememberedLength = 500_000

function remembering(makeKey: (text: string) => Weights): (text: string) => Key {
  const keys = new Map<string, Key>()
  let length = 0
  return text => {
    const known = keys.get(text)
    if (known) return known
    if (length > rememberedLength) {
      keys.clear()
      length = 0
    }
    const weights = makeKey(normalized(text))
    const key = { weights, certain: !hasUnknown(weights) }
    keys.set(text, key)
    length += text.length
    return key
  }
}

export const keyOf = remembering(textKey)
export const numericKeyOf = remembering(numericKey)
