// Query parameters.
import { tagOf } from './json-body.js'

type Value = string | number | bigint | boolean

/** An array repeats its name, and undefined leaves it out. */
export type Params = URLSearchParams | Record<string, Value | readonly Value[] | undefined>

/** Adds parameters to the query that a path may have. A space becomes %20, because not every application decodes +. */
export function withParams(path: string, params?: Params): string {
  if (params === undefined) return path
  if (path.includes('#')) throw new TypeError('params would not be sent: remove # from the path')
  const query = entriesOf(params)
    .filter(([, values]) => values !== undefined)
    .flatMap(([name, values]) => [values].flat().map(value => encode(name, value)))
    .join('&')
  return query ? `${path}${path.includes('?') ? '&' : '?'}${query}` : path
}

function entriesOf(params: Params): [string, unknown][] {
  if (params instanceof URLSearchParams) return [...params]
  if (tagOf(params) === 'Object') return Object.entries(params)
  throw new TypeError(`params is of the type ${tagOf(params)}: want a plain object or URLSearchParams`)
}

function encode(name: string, value: unknown): string {
  if (!['string', 'bigint', 'boolean'].includes(typeof value) && !Number.isFinite(value)) {
    throw new TypeError(`params.${name}: want text, a finite number, a boolean, or an array of these`)
  }
  return `${encodeURIComponent(name)}=${encodeURIComponent(String(value))}`
}
