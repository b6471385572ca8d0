// The transport of browsers. They check TLS by their own authorities, and show a page neither certificate nor redirect.
import { checkRequestKey, type Transport } from './http.js'
import { Prober, probeHeaders } from './probe.js'
import { Again } from './retry.js'

const advice =
  "Check the address, that the browser trusts its certificate, and that cors.origins in app.json has this page's origin"

// A page cannot tell the nodes behind one address apart.
const anyNode = 'any'

async function probe(url: URL, signal: AbortSignal): Promise<string | undefined> {
  const init = { headers: probeHeaders, signal }
  const response = await fetch(url, { ...init, cache: 'no-store', credentials: 'omit', redirect: 'error' })
  await response.body?.cancel()
  return response.status < 500 ? anyNode : undefined
}

export function fetchTransport(): Transport {
  const running = new Set<AbortController>()
  const prober = new Prober(probe)
  return {
    readsHaveNoBody: true,
    hidesRefusals: true,
    prober,
    async send(url, { method = 'GET', headers, body }, signal, watch) {
      watch?.(() => anyNode)
      const reads = method === 'GET' || method === 'HEAD'
      const own = new AbortController()
      const abort = () => own.abort()
      const end = () => {
        running.delete(own)
        signal.removeEventListener('abort', abort)
        abort()
      }
      running.add(own)
      signal.addEventListener('abort', abort)
      if (signal.aborted) abort()
      try {
        // A browser sends no body with GET, so such a request cannot be signed.
        const init = { method, headers, body: reads ? undefined : body, signal: own.signal }
        const response = await fetch(url, { ...init, cache: 'no-store', redirect: 'manual' })
        if (response.type === 'opaqueredirect') throw new Error('it redirects, and a page cannot see where to')
        checkRequestKey(headers, response.headers)
        return { status: response.status, headers: response.headers, chunks: chunksOf(response, end) }
      } catch (cause) {
        end()
        // The failure may also be one of TLS.
        throw new Again(`${url.origin}: ${(cause as Error).message}. ${advice}`, { cause, untrusted: true })
      }
    },
    close() {
      prober.close()
      for (const request of running) request.abort()
    },
  }
}

async function* chunksOf(response: Response, end: () => void): AsyncGenerator<Uint8Array> {
  const reader = response.body?.getReader()
  try {
    for (let part = await reader?.read(); part && !part.done; part = await reader?.read()) yield part.value
  } catch (cause) {
    throw new Again('the response was cut off', { cause })
  } finally {
    end()
  }
}
