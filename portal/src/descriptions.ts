// What a constitution says about its own actions, read from its comments: the browser never runs it.
// internal/script/actiondesc reads the same comments; testdata/descriptions.json tests both.
import { utf8 } from './crypto/bytes'

const COUNT_MAX = 200 // descriptions in a constitution
const SIZE_MAX = 32 << 10 // bytes of one
const DEPTH_MAX = 24 // of its JSON
const TITLE_MAX = 60 // characters

// Schema is a JSON Schema of somebody else: each keyword can have any value.
export type Schema = Record<string, unknown>
export type Description = Schema & { title: string }
export type Descriptions = ReadonlyMap<string, Description> // by the name of the action

export const fields = (v: unknown): Schema => (v && typeof v === 'object' && !Array.isArray(v) ? (v as Schema) : {})
export const own = (v: unknown, name: string) => (Object.hasOwn(fields(v), name) ? fields(v)[name] : undefined)
export const requiredOf = (s: Schema): string[] =>
  Array.isArray(s.required) ? s.required.filter(name => typeof name === 'string') : []

// isSameName reports whether a title only spells a name in another way.
export const isSameName = (title: string, name: string) =>
  title === name || title.toLowerCase() === name.replaceAll('_', ' ')

// readDescriptions leaves out those with a fault. `synod constitution lint` explains them.
export function readDescriptions(constitution: string): Descriptions {
  const all = new Map<string, Description>()
  const opening = /(?:^|\n)\uFEFF?[ \t]*\/\*[ \t]*@action[ \t]+([^ \t\r\n{*]*)/g
  for (let i = 0; i < COUNT_MAX; i++) {
    const name = opening.exec(constitution)?.[1]
    const end = constitution.indexOf('*/', opening.lastIndex)
    if (name === undefined || end < 0) break
    const description = parse(constitution.slice(opening.lastIndex, end))
    if (description && /^[A-Za-z_][\w.-]{0,63}$/.test(name)) all.set(name, description)
    opening.lastIndex = end
  }
  return all
}

function parse(text: string): Description | undefined {
  if (utf8(text).length > SIZE_MAX) return undefined
  try {
    const schema = fields(JSON.parse(text))
    const { title } = schema
    if (!fits(schema, DEPTH_MAX) || typeof title !== 'string') return undefined
    // The action's real name follows the title in parentheses.
    if (/^ *$|[()]/.test(title) || [...title].length > TITLE_MAX) return undefined
    return { ...schema, title: title.replace(/\p{Cs}/gu, '\uFFFD') } // as Go reads it
  } catch {
    return undefined
  }
}

const fits = (v: unknown, levels: number): boolean =>
  levels > 0 &&
  (v && typeof v === 'object'
    ? Object.values(v).every(inner => fits(inner, levels - 1))
    : typeof v !== 'number' || Number.isFinite(v))
