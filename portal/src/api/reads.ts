// How pages read again while the server is slow or fails.
import type { QueryCache, QueryClient, QueryKey } from '@tanstack/react-query'

const respondedAt = new WeakMap<object, number>()

// lastResponse returns when a query that failed with an error got the data that its page still shows.
export const lastResponse = (error: unknown) => respondedAt.get(error as object)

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
