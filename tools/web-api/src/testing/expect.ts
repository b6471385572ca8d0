// The expect of synod app test: Vitest's matchers, without its runner.
import {
  addCustomEqualityTesters,
  arrayBufferEquality,
  chai,
  JestAsymmetricMatchers,
  JestChaiExpect,
} from '@vitest/expect'

chai.use(JestChaiExpect)
chai.use(JestAsymmetricMatchers)
chai.config.truncateThreshold = 0 // no diff follows the message, so it has the whole values

const { flag } = chai.util
const opaque = /^\[object (Promise|Blob|File|Request|Response|CryptoKey|WeakMap|WeakSet)\]$/

/** Objects whose content no matcher can read are equal only to themselves. */
function opaqueEquality(a: unknown, b: unknown): boolean | undefined {
  const tag = Object.prototype.toString.call(a)
  return opaque.test(tag) && tag === Object.prototype.toString.call(b) ? a === b : undefined
}

// Without these, toEqual finds any two ArrayBuffers equal, and so any two values of the store.
addCustomEqualityTesters([arrayBufferEquality, opaqueEquality])

type Matcher = (this: object, ...wanted: unknown[]) => unknown
const matchers = chai.Assertion.prototype as unknown as Record<string, Matcher>

/** Replaces a matcher by a function that can call the library's. */
function adapt(name: string, adapted: (assertion: object, got: unknown, want: unknown, original: Matcher) => unknown) {
  const original = matchers[name]
  chai.Assertion.addMethod(name, function (this: object, want: unknown) {
    return adapted(this, flag(this, 'object'), want, original)
  })
}

// The library calls whatever it gets, so expect(5).toThrow(TypeError) would pass.
for (const name of ['toThrow', 'toThrowError']) {
  adapt(name, (assertion, got, want, original) => {
    if (typeof got !== 'function' && !flag(assertion, 'promise')) {
      throw new TypeError(`${name} needs a function, but got ${chai.util.inspect(got)}`)
    }
    return original.call(assertion, want)
  })
}

// The rest accepts more than the library does, as docs/reference/javascript.md says.

// toThrow looks for a text also in a thrown value that has no message.
adapt('toThrow', (assertion, got, want, original) => {
  if (typeof got === 'function' && (typeof want === 'string' || want instanceof RegExp)) {
    flag(assertion, 'object', () => {
      try {
        got()
      } catch (thrown) {
        throw typeof (thrown as Error | undefined)?.message === 'string' ? thrown : String(thrown)
      }
    })
  }
  return original.call(assertion, want)
})

// toContain compares the elements of a collection by value.
adapt('toContain', (assertion, got, want, original) => {
  if (typeof got === 'string') return original.call(assertion, want)
  flag(assertion, 'object', [...(got as Iterable<unknown>)])
  return matchers.toContainEqual.call(assertion, want)
})

// toMatch takes values that have a text of their own, such as numbers, errors and URLs.
adapt('toMatch', (assertion, got, want, original) => {
  if (got !== undefined && got !== null && !String(got).startsWith('[object ')) flag(assertion, 'object', String(got))
  return original.call(assertion, want)
})

// Comparisons take strings and dates.
const comparisons: Record<string, (a: number, b: number) => boolean> = {
  toBeGreaterThan: (a, b) => a > b,
  toBeGreaterThanOrEqual: (a, b) => a >= b,
  toBeLessThan: (a, b) => a < b,
  toBeLessThanOrEqual: (a, b) => a <= b,
}
const isOrdered = (x: unknown): boolean => ['number', 'bigint', 'string'].includes(typeof x?.valueOf())
for (const [name, holds] of Object.entries(comparisons)) {
  const words = name.replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`)
  adapt(name, (assertion, got, want, original) => {
    if (!isOrdered(got) || !isOrdered(want) || (typeof got === 'number' && typeof want === 'number')) {
      return original.call(assertion, want)
    }
    const messages = [`expected #{this} ${words} #{exp}`, `expected #{this} not ${words} #{exp}`]
    return matchers.assert.call(assertion, holds(got as number, want as number), ...messages, want)
  })
}

/** The library keeps the unfinished assertions of resolves and rejects here. Each test has its own interpreter. */
const test: { promises: Promise<unknown>[] } = { promises: [] }

/** Waits for the assertions that the test has not awaited. */
export const pendingAssertions = (): Promise<unknown> => Promise.all(test.promises)

export const expect = Object.assign(
  (value: unknown, message?: string) => matchers.withTest.call(chai.expect(value, message), test),
  chai.expect, // expect.any and the other asymmetric matchers
)
