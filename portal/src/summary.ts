// What an action means with its arguments, in the constitution's words. internal/member/propdiff/summary.go does the
// same; testdata/summaries.json tests both.
import { own, type Description } from './descriptions'
import { lineOf } from './titles'

const SUMMARY_MAX = 500 // characters
const VALUE_MAX = 200 // characters. A digest stays whole: a proposer could find other code with the same first digits
const ITEMS_MAX = 256

export function summaryOf({ summary }: Description, args: unknown): string {
  if (typeof summary !== 'string' || [...summary].length > SUMMARY_MAX) return ''
  const filled = summary.replace(/\{(\w+)\}/g, (_, name: string) => argumentInWords(own(args, name)))
  return lineOf(filled, filled.length)
}

function argumentInWords(v: unknown): string {
  if (!v || typeof v !== 'object') return valueInWords(v)
  const entry = (key: string) => `${valueInWords(own(v, key))} for ${valueInWords(key)}`
  const all = Array.isArray(v) ? v.map(valueInWords) : Object.keys(v).sort().map(entry)
  const items = all.length > ITEMS_MAX ? [...all.slice(0, ITEMS_MAX), `${all.length - ITEMS_MAX} more`] : all
  const last = items.pop() ?? 'none'
  return items.length ? `${items.join(', ')} and ${last}` : last
}

// valueInWords quotes a text that could pass for words of the constitution, because the proposer has chosen it.
function valueInWords(v: unknown): string {
  if (typeof v === 'boolean' || (typeof v === 'number' && Math.abs(v) < 2 ** 53)) return String(v)
  if (typeof v !== 'string') return '?'
  const characters = [...v]
  const text = characters.length > VALUE_MAX ? `${characters.slice(0, VALUE_MAX).join('')}…` : v
  return /^[\w./-]+$/.test(text) ? text : `"${text.replace(/[\\"]/g, '\\$&')}"`
}
