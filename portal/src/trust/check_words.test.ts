import { expect, test } from 'vitest'
import vectors from '../../../internal/member/checkwords/testdata/vectors.json'
import { wordsOf } from './check_words'

test.each(vectors)('$digits has the words of the command line', ({ digits, words }) => {
  expect(wordsOf(digits).join(' ')).toBe(words)
})

test('only digits have words', () => {
  expect(() => wordsOf('none')).toThrow()
})
