// Calls that run once, however often they are sent. The protocol is that of clients/typescript: it retries, waits
// for the commit and verifies the receipt. This file adds a transport, and recognises a user's own retry.
import { call as callByProtocol, Result } from '../../../clients/typescript/src/call'
import { CommitError, RequestError, messageOf } from '../../../clients/typescript/src/errors'
import { checkRequestKey, type Transport } from '../../../clients/typescript/src/http'
import { ReleaseCheck } from '../../../clients/typescript/src/release'
import { Again } from '../../../clients/typescript/src/retry'
import { sizeOf } from '../../../clients/typescript/src/root'
import { Session, unreachable } from '../../../clients/typescript/src/session'
import { Problem } from '../api/http'
import { base64, utf8, type Bytes } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import { ownPin } from '../crypto/pin'
import { plain } from '../ui/format'
import { BODY_MAX, call, checkRequest, type Address, type CallResponse } from './call'
import type { Call } from './openapi'

const TIMEOUT = 30_000 // milliseconds, for all attempts together

export interface Outcome extends CallResponse {
  receipt?: { format: 'cose' | 'json'; bytes: Bytes } // of a write
}

// Tunnels sends each request through a tunnel of its own, to a node of the pinned service.
class Tunnels implements Transport {
  // Pages show a response as it came. The client's form of it lacks the mark of an incomplete body.
  readonly responses = new WeakMap<Headers, CallResponse>()

  constructor(
    private n: Address,
    private key?: Held,
  ) {}

  send: Transport['send'] = async (url, { method = 'GET', headers = {}, body = utf8('') }, signal) => {
    try {
      const request = { method, target: url.pathname + url.search, headers: Object.entries(headers), body }
      const response = await call(this.n, request, this.key, signal)
      if (response.cut && response.body.length < BODY_MAX) throw new Error('the response was cut off')
      const received = new Headers()
      // Headers refuses most characters outside ASCII, which an application may send. The protocol uses none.
      for (const [name, value] of Object.entries(response.headers)) received.set(name, value.replace(/[^ -~]/g, '?'))
      checkRequestKey(headers, received)
      this.responses.set(received, response)
      return { status: response.status, headers: received, chunks: chunksOf(response.body) }
    } catch (cause) {
      // A Problem means that the managed service has opened no tunnel. After any other failure it may hold the
      // request, whatever it says.
      if (!(cause instanceof Problem)) throw new Again(messageOf(cause), { cause })
      const passes = cause.status === 0 || cause.status === 429 || cause.status >= 500
      throw passes ? new Again(cause.message, { cause, sent: false }) : cause
    }
  }

  close() {} // each tunnel ends with its request
}

async function* chunksOf(body: Bytes) {
  yield body
}

// Each call has a session of its own, but a page asks for the version of a service only once.
const releases = new Map<string, ReleaseCheck>() // by network and pinned certificate

async function openSession(n: Address, transport: Transport, writes: boolean): Promise<Session> {
  const pin = await ownPin(n.name)
  if (!pin) throw new Error('Nothing was sent: this browser has not pinned the service’s identity.')
  const service = `${n.name.toLowerCase()} ${pin.certificate}`
  const release = releases.get(service) ?? new ReleaseCheck()
  releases.set(service, release)
  const session = new Session({
    release,
    nodes: [new URL('https://node')], // the managed service chooses the node
    timeout: TIMEOUT,
    dial: () => transport,
    checkTrust: async () => ({ service_certificate: pin.certificate, previous: [], hardware: false }),
  })
  await session.open({})
  // The call would also refuse an old node. But from then on, this page takes the request as possibly sent.
  if (writes) await session.retrying({}, attempt => session.readyToWrite(attempt), unreachable)
  return session
}

// Write is shared by all calls that send the same request.
interface Write {
  idempotencyKey: string
  retrySince?: string // set once the request may have been sent
  calls: number
}

// The writes whose outcome is not known. They outlive a form and a change of page, but are never stored.
const unsettled = new Map<string, Write>()

// A reload would lose their keys, and a repeated write could then run twice. So the browser asks first.
export function askBeforeUnload(event: Pick<Event, 'preventDefault'>) {
  if ([...unsettled.values()].some(write => write.retrySince !== undefined)) event.preventDefault()
}
if (typeof window !== 'undefined') window.addEventListener('beforeunload', askBeforeUnload)

// callOnce returns the final response to a request, which can have an error's status. If it throws, the next call with
// the same caller, target and payload is a retry. A signed body differs each time, so its caller passes the payload.
export async function callOnce(n: Address, c: Call, key?: Held, payload = c.body): Promise<Outcome> {
  checkRequest(c)
  const headers = Object.fromEntries(c.headers.map(([name, value]) => [name.toLowerCase(), value]))
  const chosenKey = headers['idempotency-key']
  const name = JSON.stringify([n.name.toLowerCase(), key?.memberId, c.method, c.target, chosenKey, base64(payload)])
  // Noted before any wait: a user can leave the form, and send the request again while this call runs.
  const write = unsettled.get(name) ?? { idempotencyKey: chosenKey ?? crypto.randomUUID(), calls: 0 }
  const writes = c.method !== 'GET'
  if (writes) unsettled.set(name, write)
  write.calls++
  const turn = write.calls
  const tunnels = new Tunnels(n, key)
  let session: Session
  try {
    session = await openSession(n, tunnels, writes)
  } catch (error) {
    throw write.retrySince === undefined ? error : unknownOutcome(error)
  }
  const options = writes ? { idempotencyKey: write.idempotencyKey, retrySince: write.retrySince } : undefined
  write.retrySince ??= `${sizeOf(session.state.root)}`
  try {
    const request = { method: c.method, path: c.target, headers, body: c.body.length ? c.body : undefined, ...options }
    const result = await callByProtocol({ session }, request).catch(finalRefusal)
    // The user sees only the newest call. If that fails, the next one still needs the key.
    if (turn === write.calls) unsettled.delete(name)
    return { ...tunnels.responses.get(result.headers)!, receipt: result.receipt }
  } catch (error) {
    throw options ? unknownOutcome(error) : error
  } finally {
    session.close()
  }
}

function finalRefusal(error: unknown): Result {
  if (error instanceof RequestError && error.response instanceof Result) return error.response
  throw error
}

function unknownOutcome(cause: unknown): Error {
  const advice =
    cause instanceof CommitError && cause.kind === 'expired'
      ? 'If the request has not run, reload this page and send it again.'
      : 'If you send the same request again without reloading this page, it runs at most once.'
  return new Error(`The outcome is not known (${plain(messageOf(cause)).replace(/\.$/, '')}). ${advice}`, { cause })
}

// callWithoutRetry sends a request a single time, and asks for the receipt in case it writes.
export async function callWithoutRetry(n: Address, c: Call, key?: Held): Promise<Outcome> {
  const response = await call(n, { ...c, headers: [['x-synod-wait', 'receipt'], ...c.headers] }, key)
  const { 'x-synod-receipt': receipt, ...headers } = response.headers
  return { ...response, headers, receipt: receipt ? { format: 'json', bytes: utf8(receipt) } : undefined }
}
