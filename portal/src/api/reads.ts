// How pages read again while the server is slow or fails.
import type { QueryCache, QueryClient, QueryKey } from '@tanstack/react-query'
import { Problem } from './http'

declare module '@tanstack/react-query' {
  interface Register {
    queryMeta: {
      signed?: boolean // members sign on the basis of this data, so it must not be old
      aside?: boolean // the side bar shows this data, and not the page
    }
  }
}

const respondedAt = new WeakMap<object, number>()

// lastResponse returns when a query that failed with an error got the data that its page still shows.
export const lastResponse = (error: unknown) => respondedAt.get(error as object)

// withdrawn reports whether the user may no longer see what was read, or whether it is deleted.
export const withdrawn = (error: unknown) => error instanceof Problem && [401, 403, 404].includes(error.status)

// dropOldData makes the exceptions to the rule that a query keeps its data when a read fails.
export function dropOldData(cache: QueryCache) {
  cache.subscribe(event => {
    if (event.type !== 'updated' || event.action.type !== 'error' || event.query.state.data === undefined) return
    const { query } = event
    if (!withdrawn(event.action.error) && !query.meta?.signed) return
    query.setState({ data: undefined, dataUpdatedAt: 0 })
    respondedAt.delete(event.action.error)
    // All that was read of a network goes with it: a new network can get the same name.
    const [kind, name, part] = query.queryKey
    if (kind !== 'network' || part) return
    for (const other of cache.getAll())
      if (other !== query && String(other.queryKey[1]).toLowerCase() === name) cache.remove(other)
  })
}

// oldestData returns the time of the oldest data that the page shows after a failed read, or 0.
export function oldestData(cache: QueryCache): number {
  const old = cache.getAll().filter(q => q.state.error && q.state.data !== undefined && !q.meta?.aside && q.isActive())
  return old.length && Math.min(...old.map(q => q.state.dataUpdatedAt))
}

// keepErrors leaves a failure on the screen until there is a response. A query without data forgets
// its error whenever it asks again, so a page that polls would change between "failed" and "loading".
export function keepErrors(cache: QueryCache) {
  const shown = new WeakMap<object, Error>()
  cache.subscribe(event => {
    const { query } = event
    if (query.state.error && query.state.data !== undefined)
      respondedAt.set(query.state.error, query.state.dataUpdatedAt)
    if (!query.getObserversCount() || query.state.data !== undefined) shown.delete(query)
    else if (event.type !== 'updated') return
    else if (event.action.type === 'error') shown.set(query, event.action.error)
    else if (event.action.type === 'fetch' && shown.has(query))
      query.setState({ status: 'error', error: shown.get(query) })
  })
}

// reload reads the queries under a key again, each after the read that is running. To cancel that
// one would show no response and no error for as long as events come faster than responses.
export function reload(client: QueryClient, under: QueryKey) {
  for (const { queryKey, state } of client.getQueryCache().findAll({ queryKey: under })) {
    const read = () => client.invalidateQueries({ queryKey, exact: true }, { cancelRefetch: false })
    void read().then(state.fetchStatus === 'fetching' ? read : undefined)
  }
}
