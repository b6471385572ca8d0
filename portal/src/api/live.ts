// The event stream of this tab. Each event makes the page reload the data that changed.
import { QueryClient, notifyManager } from '@tanstack/react-query'
import { useSyncExternalStore } from 'react'
import { Problem, ticketFor } from './http'
import { dropOldData, keepErrors, oldestData, reload } from './reads'

const mayPass = (e: Error) => e instanceof Problem && [0, 502, 503, 504].includes(e.status)

export const queries = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 2000,
      retry: (n, e) => n < 2 && !(e instanceof Problem && e.status >= 400 && e.status < 500),
      refetchOnWindowFocus: true,
      refetchOnReconnect: true,
      refetchInterval: q => (q.state.error && (q.state.data !== undefined || mayPass(q.state.error)) ? 5000 : false),
      networkMode: 'always', // else a browser that is offline stops reading, and nothing marks the data as old
    },
  },
})
queries.setQueryDefaults(['session'], { meta: { aside: true } })
const cache = queries.getQueryCache()
dropOldData(cache) // first: keepErrors looks at the data that is left
keepErrors(cache)

const watchCache = (changed: () => void) => cache.subscribe(notifyManager.batchCalls(changed))
export const useOldestData = () => useSyncExternalStore(watchCache, () => oldestData(cache))

let lostAt = 0 // when the stream was lost; 0 while it is there
let heardAt = Date.now()
const listeners = new Set<() => void>()

function set(at: number) {
  if (lostAt === at) return
  lostAt = at
  listeners.forEach(l => l())
}

export function useLostAt(): number {
  return useSyncExternalStore(
    l => {
      listeners.add(l)
      return () => listeners.delete(l)
    },
    () => lostAt,
  )
}

// SILENCE_MAX is how long a stream may say nothing, in milliseconds: the server
// pings each 15 s, and a proxy may keep a dead connection open.
const SILENCE_MAX = 40_000

setInterval(() => {
  if (!stream || Date.now() - heardAt < SILENCE_MAX) return
  heardAt = Date.now()
  set(lostAt || Date.now())
  stream.close()
  listen()
}, 5000)

let stream: EventSource | undefined
let timer: ReturnType<typeof setTimeout> | undefined
let asking: Promise<string> | undefined // for the stream's address

export function listen() {
  if (stream && stream.readyState !== EventSource.CLOSED) return
  const own = (asking = ticketFor('/portal/v1/events'))
  own.then(
    address => asking === own && open(address),
    e => asking === own && listenLater(e instanceof Problem && e.status !== 0),
  )
}

// listenLater is for a server that has refused or does not respond.
function listenLater(refused = true) {
  set(lostAt || Date.now())
  if (refused) void queries.invalidateQueries({ queryKey: ['session'] }) // signed out in another tab?
  clearTimeout(timer)
  timer = setTimeout(listen, 1500)
}

function open(address: string) {
  stream = new EventSource(address)
  stream.addEventListener('resync', () => {
    heardAt = Date.now()
    set(0)
    void queries.invalidateQueries()
  })
  stream.addEventListener('ping', () => {
    heardAt = Date.now()
  })
  stream.onmessage = e => {
    heardAt = Date.now()
    const { kind, network, operation } = JSON.parse(e.data) as { kind: string; network?: string; operation?: string }
    if (kind === 'all') return reload(queries, [])
    if (kind === 'audit') return reload(queries, ['activity'])
    reload(queries, ['summary'])
    if (network) reload(queries, ['network', network.toLowerCase()])
    if (operation) reload(queries, ['operation', operation])
  }
  stream.onerror = () => {
    set(lostAt || Date.now())
    if (stream?.readyState === EventSource.CLOSED) listenLater()
  }
}

export function stopListening() {
  clearTimeout(timer)
  stream?.close()
  stream = asking = undefined
  set(0)
}
