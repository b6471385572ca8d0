// JSON that two readers cannot understand differently.
import { type Content, textOf } from './bytes.js'

/** The largest receipt, root, fork file or state, in bytes. */
export const sizeMax = 1 << 20

/** Like JSON.parse, but refuses a repeated field. */
export function parseJSON(content: Content, most = sizeMax): unknown {
  if (content.length > most) throw new Error(`${content.length} bytes, more than ${most}`)
  const text = textOf(content)
  const value: unknown = JSON.parse(text)
  const open: Set<string>[] = []
  let last = ''
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}:]/g)) {
    if (token === '{') open.push(new Set())
    else if (token === '}') open.pop()
    else if (token !== ':') last = token
    else {
      const [names, name] = [open[open.length - 1], JSON.parse(last) as string]
      if (names.has(name)) throw new Error(`repeated field ${last.slice(0, 60)}`)
      names.add(name)
    }
  }
  return value
}

/** Returns an object that has all `required` fields, and no others but the `optional` ones. */
export function fieldsOf(value: unknown, required: string[], optional: string[] = []): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error('not a JSON object')
  const unknown = Object.keys(value).find(name => !required.includes(name) && !optional.includes(name))
  if (unknown !== undefined) throw new Error(`unknown field ${JSON.stringify(unknown.slice(0, 60))}`)
  const missing = required.find(name => !(name in value))
  if (missing) throw new Error(`no ${missing}`)
  return value as Record<string, unknown>
}

export function listOf(value: unknown, most: number): unknown[] {
  if (!Array.isArray(value)) throw new Error('not an array')
  if (value.length > most) throw new Error(`${value.length} items, more than ${most}`)
  return value
}
