import type { Route, Router } from './hono'

type Entry = { order: number; router: Router }

// prefixOf returns the text with which all paths of a route begin.
function prefixOf(route: string): string {
  if (route.includes('*') && route.includes(':')) return '' // LinearRouter throws for it, whatever the path
  return /^(?:\/[\w.-]+(?=\/|$))*/.exec(route)![0]
}

// ByPrefix takes the place of a router that tries each route in turn, as those of hono/tiny and hono/quick do.
// It gives each route a router of that kind, and asks only those whose prefix the path has.
export class ByPrefix implements Router {
  readonly #entries = new Map<string, Entry[]>()
  readonly #lengths = new Set<number>()
  #count = 0

  constructor(
    readonly name: string,
    private readonly empty: () => Router,
  ) {}

  add(...route: Route): void {
    const router = this.empty()
    router.add(...route)
    const prefix = prefixOf(route[1])
    const entries = this.#entries.get(prefix) ?? []
    entries.push({ order: this.#count++, router })
    this.#entries.set(prefix, entries)
    this.#lengths.add(prefix.length)
  }

  match(method: string, path: string): [unknown[]] {
    let candidates: Entry[] = []
    for (const length of this.#lengths) {
      const entries = length <= path.length && this.#entries.get(path.slice(0, length))
      if (entries) candidates = candidates.concat(entries)
    }
    candidates.sort((a, b) => a.order - b.order)
    return [candidates.flatMap(({ router }) => router.match(method, path)[0])]
  }
}
