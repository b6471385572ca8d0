// The parameters of a request's path and query. They are decoded when they are first read, so a handler that
// does not use them refuses nothing.
import type { QueryParams } from 'synod:db'
import { Invalid } from './errors'

interface Request {
  params: Record<string, string>
}

const DESCRIPTORS = {
  pathParams: lazy('pathParams', pathParamsOf),
  queryParams: lazy('queryParams', () => queryParamsOf(ccf.rpc.getRawQuery())),
}

/** They are not enumerable, so the request keeps its JSON. */
export function addParameters(request: unknown): void {
  if (typeof request !== 'object' || request === null || 'pathParams' in request) return
  if (Object.isExtensible(request)) Object.defineProperties(request, DESCRIPTORS)
}

function lazy(name: string, make: (request: Request) => unknown): PropertyDescriptor {
  return {
    configurable: true,
    get(this: Request) {
      const value = make(this)
      Object.defineProperty(this, name, { value })
      return value
    },
  }
}

function pathParamsOf({ params }: Request): Record<string, string> {
  return Object.fromEntries(Object.entries(params).map(([name, sent]) => [name, decode('path', sent)]))
}

function queryParamsOf(query: string): QueryParams {
  const values = new Map<string, string[]>()
  for (const part of query.replaceAll('+', ' ').split('&')) {
    if (part === '') continue
    const [sentName, ...sentValue] = part.split('=')
    const name = decode('query', sentName)
    if (!values.has(name)) values.set(name, [])
    values.get(name)!.push(decode('query', sentValue.join('=')))
  }
  return {
    get: name => values.get(name)?.[0],
    getAll: name => [...(values.get(name) ?? [])],
    has: name => values.has(name),
  }
}

/** The node replaces bytes that are not UTF-8 by U+FFFD, so two names could become one. */
function decode(place: string, sent: string): string {
  try {
    if (!sent.includes('\uFFFD') && sent.isWellFormed()) return decodeURIComponent(sent)
  } catch {
    // Its error would be a 500.
  }
  throw new Invalid(`The ${place} is not percent-encoded UTF-8. Encode each value, for example % as %25.`)
}
