// The distributions are compared with their formulas. The bits come from a fixed seed, so a test
// that passes once always passes.
import { digest } from '@microsoft/ccf-app/crypto'
import { expect, test } from 'synod:test'
import { rules } from '../testing/consortium'
import { accuracy, contribution, noisySums, withheld } from './mechanism'
import { discreteLaplace, type Random, secureRandom, uniform } from './noise'

function seeded(): Random {
  let block = 0
  const words: bigint[] = []
  return () => {
    if (words.length === 0) words.push(...new BigUint64Array(digest('SHA-256', Uint32Array.of(block++).buffer)))
    return words.pop() as bigint
  }
}

const draw = <T>(count: number, one: () => T) => Array.from({ length: count }, one)
const mean = (values: number[]) => values.reduce((a, b) => a + b) / values.length

test('uniform numbers have no bias, also beyond 64 bits', () => {
  const words = [2n ** 64n - 1n, 4n] // the first would favour 0, since 2^64 is no multiple of 3
  expect(uniform(() => words.shift() as bigint, 3n)).toBe(1n)
  const random = seeded()
  const n = 3n << 70n
  expect(Math.abs(mean(draw(500, () => Number(uniform(random, n)) / Number(n))) - 0.5)).toBeLessThan(0.04)
})

test('secure bits do not repeat', () => {
  expect(new Set([...draw(9, secureRandom()), ...draw(9, secureRandom())]).size).toBe(18)
})

test('noise has the discrete Laplace distribution', () => {
  const random = seeded()
  const count = 2000
  const drawn = draw(count, () => discreteLaplace(random, 3n, 2n))
  const q = Math.exp(-2 / 3)
  let chiSquare = 0
  for (let x = -5; x <= 5; x++) {
    const expected = (count * (1 - q) * q ** Math.abs(x)) / (1 + q)
    chiSquare += (drawn.filter(value => Number(value) === x).length - expected) ** 2 / expected
  }
  expect(chiSquare).toBeLessThan(24.7) // the 99th percentile for 11 degrees of freedom
})

test('no bank adds more than the bounds for which the noise is made', () => {
  const random = seeded()
  for (let groups = 1; groups <= 40; groups++) {
    const cents = draw(groups, () => uniform(random, 10n ** uniform(random, 16n)))
    const parts = contribution(rules, cents)
    expect(parts.reduce((sum, part) => sum + part.cents, 0n)).toBeLessThanOrEqual(100_000n)
    expect(parts.reduce((sum, part) => sum + part.count, 0n)).toBeLessThanOrEqual(BigInt(Math.min(groups, 3) * 1000))
    expect(parts.every(part => part.cents >= 0n && part.count <= 1000n)).toBe(true)
  }
  expect(contribution(rules, [99_999n, 0n, 1n]).map(part => [part.cents, part.count])).toEqual([
    [99_999n, 1000n],
    [0n, 0n],
    [1n, 1000n],
  ])
})

// With epsilon 2, the scales are 1000 EUR and 1 bank.
const loose = { ...rules, epsilon_per_question: 2 }
const sumOf = (banks: number, random: Random) =>
  noisySums(loose, [[0]], Array(banks).fill(Float64Array.of(100_000)), random)[0]

test('the noise of an amount has the scale cap / (epsilon / 2), and the stated margin', () => {
  const random = seeded()
  const errors = draw(250, () => Math.abs(Number(sumOf(24, random)) - 24_000))
  expect(Math.abs(mean(errors) - 1000)).toBeLessThan(150)
  const beyond = errors.filter(error => error > accuracy(loose, 1).margin).length
  expect(beyond > 4 && beyond < 22).toBe(true)
})

test('whether a group is shown does not give away one bank', () => {
  const random = seeded()
  const shown = (banks: number) => mean(draw(250, () => (sumOf(banks, random) === withheld ? 0 : 1)))
  const { threshold } = accuracy(loose, 1)
  expect(Math.abs(shown(threshold) - 0.5)).toBeLessThan(0.08)
  expect(Math.abs(shown(threshold - 1) - 0.5 / Math.E)).toBeLessThan(0.06)
  expect(shown(rules.minimum_banks - 1)).toBe(0)
})
