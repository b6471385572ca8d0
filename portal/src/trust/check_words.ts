// The words for the hex digits of a check code. internal/member/checkwords has the rule, the list and its licence.
import english from '../../../internal/member/checkwords/english.txt?raw'

const BITS_PER_WORD = 11
const list = english.trim().split(/\s+/)

// wordsOf returns a word for each 11 bits of the digits. Zeros fill up the last word.
export function wordsOf(digits: string): string[] {
  const bits = [...digits.replaceAll(' ', '')].map(d => BigInt(`0x${d}`).toString(2).padStart(4, '0')).join('')
  const words: string[] = []
  for (let start = 0; start < bits.length; start += BITS_PER_WORD) {
    const index = bits.slice(start, start + BITS_PER_WORD).padEnd(BITS_PER_WORD, '0')
    words.push(list[Number.parseInt(index, 2)]!)
  }
  return words
}
