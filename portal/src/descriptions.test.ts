import { expect, test } from 'vitest'
import { readDescriptions } from './descriptions'
import cases from './testdata/descriptions.json'
import { titleOf } from './titles'

test.each(cases)('the title is the one that Go computes: $why', ({ constitution, actions, title }) => {
  expect(titleOf(actions, { Bob: 'Eve' }, readDescriptions(constitution))).toBe(title)
})

test('descriptions above the limits are left out', () => {
  const padded = (name: string, size: number) => `/* @action ${name}${'{"title":"A"}'.padStart(size)}*/\n`
  expect([...readDescriptions(padded('a', 32768) + padded('b', 32769)).keys()]).toEqual(['a'])
  expect(readDescriptions(Array.from({ length: 2000 }, (_, i) => padded(`a${i}`, 20)).join('')).size).toBe(200)
  for (const part of ['/* @action a\n', '\n', ' ', '\n /* ']) expect(readDescriptions(part.repeat(1e6)).size).toBe(0)
})
