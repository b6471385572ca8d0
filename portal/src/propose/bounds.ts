// The bounds of a JSON Schema, in words and as checks. Patterns are left to the constitution: a browser
// cannot stop a slow one.
import type { Schema } from '../descriptions'

const sizes = { Length: 'characters', Items: 'items', Properties: 'entries' }
type Measure = keyof typeof sizes | 'imum' // what follows min and max in a keyword

const bound = (v: unknown) => (typeof v === 'number' ? v : undefined)
const figure = (n: number) => n.toLocaleString('en-GB', { maximumFractionDigits: 20 })
const boundsOf = (s: Schema, of: Measure) =>
  [s[`min${of}`], s[`max${of}`], ...(of === 'imum' ? [s.exclusiveMinimum, s.exclusiveMaximum] : [])].map(bound)

function inWords(s: Schema, of: Measure): string {
  const [least, most, above, below] = boundsOf(s, of).map(n => n !== undefined && figure(n))
  const both = least && most && (least === most ? least : `${least} to ${most}`)
  const range = both || (least && `${least} or more`) || (most && `at most ${most}`)
  const words = [above && `more than ${above}`, range, below && `less than ${below}`].filter(Boolean).join(' and ')
  return words && of !== 'imum' ? `${words} ${sizes[of]}` : words
}

export const boundsInWords = (s: Schema) =>
  inWords(s, 'imum') || inWords(s, 'Length') || inWords(s, 'Items') || inWords(s, 'Properties')

function measure(v: unknown): [Measure, number] | undefined {
  if (typeof v === 'number') return ['imum', v]
  if (typeof v === 'string') return ['Length', [...v].length]
  if (v && typeof v === 'object') return [Array.isArray(v) ? 'Items' : 'Properties', Object.keys(v).length]
}

// bounded returns a value, or throws if it is out of bounds.
export function bounded<T>(s: Schema, v: T): T {
  const [of, n = 0] = measure(v) ?? []
  if (!of) return v
  const [least = -Infinity, most = Infinity, above = -Infinity, below = Infinity] = boundsOf(s, of)
  if (n < least || n > most || n <= above || n >= below) throw new Error(`Use ${inWords(s, of)}.`)
  if (s.uniqueItems === true && Array.isArray(v) && new Set(v.map(item => JSON.stringify(item))).size < n)
    throw new Error('Two items are the same. Remove one.')
  return v
}
