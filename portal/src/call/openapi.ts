// From an OpenAPI document to forms, and from a form to a request. An application can put any JSON into its
// document, so nothing here relies on a type.
import { utf8, type Bytes } from '../crypto/bytes'

export interface Parameter {
  name: string
  in: string // path, query or header
  required: boolean
  about: string
  example: string
}

export interface Operation {
  id: string // GET /accounts/{id}
  method: string
  path: string // below /app
  about: string
  parameters: Parameter[]
  body?: { type: string; example: string }
  schemes: string[] // of security
  common: boolean // every application has it
}

export interface Form {
  values: string[] // of the parameters
  query: string // further parameters, one name=value on each line
  headers: string // one name: value on each line
  body: string
}

export interface Call {
  method: string
  target: string // path and query
  headers: [string, string][]
  body: Bytes
}

type Fields = Record<string, unknown>
type Resolve = (v: unknown) => Fields

const METHODS = ['get', 'post', 'put', 'patch', 'delete', 'head', 'options']
const COMMON = ['/api', '/commit', '/receipt', '/receipt/cose', '/tx']
const EXAMPLE_MAX = 200 // values

export const fields = (v: unknown): Fields => (v && typeof v === 'object' ? (v as Fields) : {})
export const list = (v: unknown): unknown[] => (Array.isArray(v) ? v : [])
const words = (v: unknown) => (typeof v === 'string' ? v : '')
const asText = (v: unknown) => (typeof v === 'string' ? v : (JSON.stringify(v) ?? ''))

// exampleOf makes a value of a schema. A schema inside itself becomes null.
function exampleOf(schema: unknown, at: Resolve, left = { values: EXAMPLE_MAX }, outer: Fields[] = []): unknown {
  const s = at(schema)
  if (left.values-- <= 0 || outer.includes(s)) return null
  const inner = (v: unknown) => exampleOf(v, at, left, [...outer, s])
  const given = s.example ?? s.default ?? list(s.enum)[0]
  if (given !== undefined) return given
  if (s.allOf) {
    const parts = list(s.allOf).map(inner)
    return parts.length === 1 ? parts[0] : Object.fromEntries(parts.flatMap(p => Object.entries(fields(p))))
  }
  if (s.oneOf ?? s.anyOf) return inner(list(s.oneOf ?? s.anyOf)[0])
  if (s.type === 'array') return [inner(s.items)]
  if (s.type === 'string') return ''
  if (s.type === 'boolean') return false
  if (s.type === 'integer' || s.type === 'number') return 0
  return Object.fromEntries(Object.entries(fields(s.properties)).map(([name, p]) => [name, inner(p)]))
}

const givenIn = (v: Fields, at: Resolve) => v.example ?? at(Object.values(fields(v.examples))[0]).value

function parametersOf(declared: unknown[], at: Resolve): Parameter[] {
  const byName = new Map<string, Parameter>() // those of the operation replace those of the path
  for (const p of declared.map(at)) {
    const [name, place, schema] = [words(p.name), words(p.in), at(p.schema)]
    if (!name || !['path', 'query', 'header'].includes(place)) continue
    byName.set(`${place} ${name}`, {
      name,
      in: place,
      required: place === 'path' || p.required === true,
      about: words(p.description) || list(schema.enum).map(asText).join(', ') || words(schema.type),
      example: asText(givenIn(p, at) ?? schema.example ?? schema.default),
    })
  }
  return [...byName.values()]
}

function bodyOf(method: string, declared: unknown, at: Resolve): Operation['body'] {
  if (!declared && !['post', 'put', 'patch'].includes(method)) return undefined
  const content = fields(at(declared).content)
  const types = Object.keys(content)
  const type = types.find(t => t.includes('json')) ?? types[0] ?? 'application/json'
  const media = fields(content[type])
  const given = givenIn(media, at)
  return {
    type,
    example: type.includes('json') ? JSON.stringify(given ?? exampleOf(media.schema, at), null, 2) : asText(given),
  }
}

// operationsOf returns the application's own operations first.
export function operationsOf(document: unknown): Operation[] {
  const at: Resolve = v => {
    const steps = words(fields(v).$ref).split('/').slice(1)
    return fields(
      steps.reduce(
        (o, step) => fields(o)[step.replaceAll('~1', '/').replaceAll('~0', '~')],
        steps.length ? document : v,
      ),
    )
  }
  return Object.entries(fields(fields(document).paths))
    .filter(([whole]) => whole.startsWith('/app/'))
    .flatMap(([whole, item]) =>
      METHODS.filter(m => fields(item)[m]).map(m => {
        const [o, method, path] = [fields(fields(item)[m]), m.toUpperCase(), whole.slice('/app'.length)]
        return {
          id: `${method} ${path}`,
          method,
          path,
          about: words(o.description) || words(o.summary),
          parameters: parametersOf([...list(fields(item).parameters), ...list(o.parameters)], at),
          body: bodyOf(m, o.requestBody, at),
          schemes: list(o.security).flatMap(s => Object.keys(fields(s))),
          common: m === 'get' && COMMON.includes(path),
        }
      }),
    )
    .sort((a, b) => Number(a.common) - Number(b.common))
}

function pairs(text: string, between: string): [string, string][] {
  return text
    .split(/\r?\n/)
    .filter(line => line.trim())
    .map(line => {
      const i = line.indexOf(between)
      if (i < 1) throw new Error(`Cannot read the line "${line}". Write name${between}value.`)
      return [line.slice(0, i).trim(), line.slice(i + 1).trim()]
    })
}

// callOf throws an error that says what is wrong in the form.
export function callOf(o: Operation, f: Form): Call {
  const given = (place: string) =>
    o.parameters.flatMap((p, i): [string, string][] => (p.in === place && f.values[i] ? [[p.name, f.values[i]]] : []))
  const path = o.path.replace(/\{([^}]*)\}/g, (_, name: string) => {
    const value = new Map(given('path')).get(name)
    if (!value) throw new Error(`The path needs a value for ${name}.`)
    return encodeURIComponent(value)
  })
  const query = [...given('query'), ...pairs(f.query, '=')].map(p => p.map(encodeURIComponent).join('=')).join('&')
  const headers = [...given('header'), ...pairs(f.headers, ':')]
  const wrong = headers.find(([name]) => !/^[\w!#$%&'*+.^`|~-]+$/.test(name))
  if (wrong) throw new Error(`Invalid name of a header: "${wrong[0]}". Use letters, digits and hyphens.`)
  if (o.body && f.body && !headers.some(([name]) => /^content-type$/i.test(name)))
    headers.push(['content-type', o.body.type])
  return { method: o.method, target: `/app${path}${query && `?${query}`}`, headers, body: utf8(f.body) }
}
