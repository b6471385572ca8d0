// Calls of an application that only this browser and a node of the pinned service can read.
import wasmURL from '../../generated/verifier.wasm?url'
import { request, sessionHeader } from '../api/http'
import type { Network } from '../api/portal'
import { base64, unbase64, type Bytes } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import { decodeOne } from '../crypto/pem'
import { ownPin } from '../crypto/pin'
import { refusePrivateKeys } from '../crypto/private'
import { privateKeys } from '../crypto/unlocked'
import { ownWorker } from '../verify/served'
import type { Call } from './openapi'
import type { Job } from './worker'
import workerURL from './worker?worker&url'

export interface CallResponse {
  status: number
  headers: Record<string, string> // by name in lower case
  body: Bytes
  cut: boolean // the body is incomplete
}

export interface Address {
  name: string
  status: Pick<Network['status'], 'appUri'>
  key?: string // refuse the call if another key has been pinned meanwhile
  certificate?: string // of that key, in the place of the pinned one
}

export const BODY_MAX = 7 << 20 // bytes. As JSON, a ledger's largest entry can take 6 MiB

let worker: Worker | undefined

async function run(job: Job | Pick<Job, 'wasm'>, signal?: AbortSignal): Promise<string> {
  signal?.throwIfAborted()
  worker ??= ownWorker(workerURL)
  const { port1, port2 } = new MessageChannel()
  worker.postMessage(job, [port2])
  return new Promise((done, failed) => {
    signal?.addEventListener('abort', () => failed(signal.reason))
    port1.onmessage = e => done(e.data)
    worker!.onerror = () => {
      worker = undefined
      failed(new Error('The console has stopped. Reload the page.'))
    }
  })
}

// checkRequest throws if a request must not be sent.
export function checkRequest(c: Call) {
  if (c.body.length > BODY_MAX) throw new Error('The body is too large. The console sends at most 7 MiB.')
  refusePrivateKeys([c.target, ...c.headers.flat(), new TextDecoder().decode(c.body), base64(c.body)].join(','))
}

// call sends one request, and never repeats it: writes use callOnce. With a key, the connection has its certificate.
export async function call(n: Address, c: Call, key?: Held, signal?: AbortSignal): Promise<CallResponse> {
  checkRequest(c)
  // The address comes from the managed service, which must not add to the path.
  const url = `https://${new URL(n.status.appUri || 'https://localhost').host}${c.target}`
  const pin = await ownPin(n.name)
  const service = pin && base64(decodeOne(n.certificate ?? pin.certificate, 'CERTIFICATE'))
  const certificate = key && base64(decodeOne(key.certificate, 'CERTIFICATE'))
  await run({ wasm: wasmURL }) // first, because a node does not wait long for a handshake
  const tunnels = `/portal/v1/networks/${encodeURIComponent(n.name)}/tunnels`
  const tunnel = `${tunnels}/${encodeURIComponent((await request<{ id: string }>('POST', tunnels, {}, {}, signal)).body.id)}`
  const json = await run(
    {
      wasm: wasmURL,
      tunnel,
      session: sessionHeader(),
      key: key && privateKeys(key).signer,
      request: JSON.stringify({
        service,
        pin: n.key ?? pin?.key,
        certificate,
        url,
        method: c.method,
        headers: c.headers,
        body: base64(c.body),
      }),
    },
    signal,
  ).finally(() => request('DELETE', tunnel).catch(() => undefined)) // it also ends by itself
  const got = JSON.parse(json) as {
    status: number
    headers: Record<string, string[]>
    body: string
    cut: boolean
    error?: string
  }
  if (got.error) throw new Error(`${got.error[0]!.toUpperCase()}${got.error.slice(1).replace(/\.$/, '')}.`)
  const headers = Object.entries(got.headers).map(([name, values]) => [name.toLowerCase(), values.join(', ')])
  return { ...got, headers: Object.fromEntries(headers), body: unbase64(got.body) }
}
