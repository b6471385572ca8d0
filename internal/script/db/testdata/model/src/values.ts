// Odd values, and odd spellings of JSON.
import { below, oneOf } from './random'

export const NAMES = ['a', 'b', 'n', 'é', '\ufffd', '\ud800', '0', 'length', 'constructor', '__proto__', 'row', '"']
const PIECES = ['a', '', '\0', '"', '\\', '/', '\b\f\n\r\t', '\x1f\x7f', 'é', '\u2028', '\ufffd', '😀', ',"row":', '<&']
const HALVES = ['\ud800', '\udfff']
const NUMBERS = [0, -0, 1, -1, 0.1, 1e21, 1e-7, 123456789e13, 2 ** 50, 2 ** 53 - 1, 2 ** 53, 5e-324, Number.MAX_VALUE]
/** JSON.stringify writes none of these. */
const NUMERALS = [
  '-0',
  '1.0',
  '1E2',
  '0e0',
  '-0.0e-0',
  '1e999',
  '-1e999',
  '1e-999',
  '9007199254740993',
  '1'.repeat(400),
]
const NOT_JSON = [
  () => undefined,
  () => Number.NaN,
  () => 1n,
  () => new Date(0),
  () => new Uint8Array(1),
  () => new Proxy({ a: 1 }, {}),
  () => Object.assign([1], { toJSON: () => 2 }),
  () => Object.assign(Object.create(null), { a: 1 }),
  () => new Array(2),
  () => Array.from({ length: 98 + below(4) }).reduce(inner => [inner], 1),
]

const some = <T>(most: number, make: () => T) => Array.from({ length: below(most + 1) }, make)

function oddText(): string {
  if (below(40) === 0) return 'x'.repeat(2040 + below(10))
  return some(2, () => oneOf(below(12) === 0 ? HALVES : PIECES)).join('')
}

export function oddNumber(): number {
  if (below(3) > 0) return oneOf(NUMBERS)
  const n = new Float64Array(Uint8Array.from({ length: 8 }, () => below(256)).buffer)[0]
  return Number.isFinite(n) ? n : 0
}

export function oddValue(depth = 0): unknown {
  const dice = below(depth < 2 ? 20 : 15)
  if (dice < 6) return oddText()
  if (dice < 9) return oddNumber()
  if (dice < 12) return below(3)
  if (dice < 14) return oneOf([true, false, null])
  if (dice < 15) return below(2) === 0 ? oneOf<() => unknown>(NOT_JSON)() : null
  return dice < 17 ? some(2, () => oddValue(depth + 1)) : oddObject(depth + 1)
}

const oddName = () => oneOf(below(2) === 0 ? NAMES : ['a', 'b'])

export const oddObject = (depth = 0) => Object.fromEntries(some(4, () => [oddName(), oddValue(depth)]))

const space = () => oneOf(['', '', ' ', '\n\t'])

function spell(text: string): string {
  const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0').toUpperCase()}`
  return below(2) === 0 ? JSON.stringify(text) : `"${text.split('').map(escaped).join('')}"`
}

function oddJSON(depth: number): string {
  const dice = below(depth < 2 ? 12 : 9)
  if (dice < 4) return spell(oddText())
  if (dice < 6) return oneOf(NUMERALS)
  if (dice < 9) return JSON.stringify(oneOf([oddNumber(), 1, true, false, null]))
  return dice < 10 ? `[${some(2, () => oddJSON(depth + 1))}]` : `{${oddMembers(depth + 1)}}`
}

/** Names repeat, also in different spellings. */
export const oddMembers = (depth = 0): string[] =>
  some(6, () => space() + spell(oddName()) + space() + ':' + space() + oddJSON(depth) + space())
