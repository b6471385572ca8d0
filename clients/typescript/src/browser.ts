// The package in browsers.
import type { Content } from './bytes.js'
import { type ConnectOptions, connectOn, type Platform } from './connect.js'
import { fetchTransport } from './fetch.js'
import type { Service } from './service.js'
import type { TrustFile } from './signature.js'
import { parseTrustFileOn, type TrustFileOptions } from './trust-file.js'

export * from './api.js'

const platform: Platform = {
  probe: fetchTransport,
  dial: fetchTransport,
  store: key => ({ load: () => localStorage.getItem(key) ?? undefined, save: json => localStorage.setItem(key, json) }),
  async load(url) {
    const response = await fetch(url)
    if (!response.ok) throw new Error(`${url} has status ${response.status}`)
    return new Uint8Array(await response.arrayBuffer())
  },
}

/** Checks the identity, the evidence and the history of the service at these nodes. */
export async function connect(urls: string | URL | (string | URL)[], options: ConnectOptions): Promise<Service> {
  if (options?.clientCertificate) throw new TypeError('a page cannot choose a client certificate: use token or signer')
  return connectOn(platform, urls, options)
}

/** Verifies saved successions, for the option `trustFile` of the offline functions. Keep the result. */
export function parseTrustFile(content: Content, options?: TrustFileOptions): Promise<TrustFile> {
  return parseTrustFileOn(platform, content, options)
}
