// Two ways to read a node's exact responses.
import { Problem, sessionHeader } from '../api/http'
import * as api from '../api/portal'
import { text, utf8, type Bytes } from '../crypto/bytes'
import type { Held } from '../crypto/keys'

export type Reader = (path: string) => Promise<{ status: number; body: Bytes; headers?: Record<string, string> }>

const RESPONSE_TIMEOUT = 30_000 // milliseconds

// isOpen is the word of the managed service.
export const isOpen = async (network: string) =>
  (await api.node<{ service_status: string }>(network, 'node/network', 'primary')).body.service_status === 'Open'

// relayed reads through the managed service, which can change each response. Only what is signed counts as proof.
export const relayed =
  (network: string): Reader =>
  async path => {
    const r = await fetch(`/portal/v1/networks/${encodeURIComponent(network)}/node/primary${path}`, {
      headers: { ...sessionHeader(), 'X-Synod-Absent': 'ok' },
      redirect: 'error',
      signal: AbortSignal.timeout(RESPONSE_TIMEOUT),
    }).catch(() => {
      throw new Problem(0, 'Unreachable', 'The managed service does not respond. Check that it is running.')
    })
    return { status: r.status === 204 ? 404 : r.status, body: new Uint8Array(await r.arrayBuffer()) }
  }

// direct reads from a node of the service with this key, through TLS that ends in this browser. The managed
// service opens such tunnels only to an open service, and only for those who may govern it. A key that is not
// pinned needs its certificate. With a member, the connection has that member’s certificate.
export const direct =
  (network: string, key: string, certificate?: string, member?: Held): Reader =>
  async target => {
    const { call } = await import('../call/call')
    const r = await call(
      { name: network, status: {}, key, certificate },
      { method: 'GET', target, headers: [], body: utf8('') },
      member,
    )
    if (r.cut) throw new Error(`The node’s response to ${target} is incomplete. Try again, or use the command line.`)
    return r
  }

export async function readJSON<T>(read: Reader, path: string): Promise<T> {
  const { status, body } = await read(path)
  if (status !== 200) throw new Error(`The node has responded to ${path} with status ${status}. Try again.`)
  return JSON.parse(text(body))
}
