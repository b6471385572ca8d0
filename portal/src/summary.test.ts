import { expect, test } from 'vitest'
import { summaryOf } from './summary'
import cases from './testdata/summaries.json'

const filled = (summary: unknown, args: unknown) => summaryOf({ title: 'Pay', summary }, args)

test.each(cases)('the summary is the one that Go computes: $why', ({ summary, args, want }) => {
  expect(filled(summary, args)).toBe(want)
})

test('a summary has limits', () => {
  expect(filled('é'.repeat(501), {})).toBe('')
  expect(filled('{a}', { a: 'x'.repeat(201) })).toBe(`"${'x'.repeat(200)}…"`)
  expect(filled('{a}', { a: Array(258).fill(1) })).toBe(`1${', 1'.repeat(255)} and 2 more`)
})
