// Feeds: server-sent events, followed through failures.
import { authorization, type Caller, prepare, type RequestOptions } from './call.js'
import { ConnectionError, RequestError } from './errors.js'
import { bodyMax, collect, Deadline, isTransient, later, type Outgoing, redirectOf, type Stream } from './http.js'
import { checkOptions } from './options.js'
import { withParams } from './query.js'
import { Again, backOff } from './retry.js'
import { redirectsMax } from './session.js'
import { parseTxID, type TxID } from './txid.js'

// The service sends its position every ten seconds.
const silenceMax = 30_000

export interface FollowOptions extends RequestOptions {
  /** The checkpoint: the ID of the last event that was handled. The default is to begin with the next commit. */
  since?: string
  /** Without `since`, begin with the service's first transaction. */
  fromStart?: boolean
  /** Gets a newer checkpoint while no events come. Save it, or retention can pass the old one of a quiet feed. */
  onPosition?: (id: string) => void | Promise<void>
  /** Ends the feed without an error. */
  signal?: AbortSignal
}

/** The changes of one transaction. */
export interface FeedEvent {
  id: string
  /** JSON, unless the application has chosen another format. */
  data: string
}

export async function* follow(caller: Caller, path: string, options: FollowOptions): AsyncGenerator<FeedEvent, void> {
  checkOptions('follow', options)
  const { session } = caller
  const request = await prepare(caller, { ...options, method: 'GET', path })
  const target = withParams(path, options.params)
  let since = options.since === undefined ? undefined : parseTxID(options.since)
  let ahead: number | undefined // since when nodes have not known `since`
  let brokeAt = 0
  for (let failures = 0; !options.signal?.aborted; failures++) {
    const node = session.node
    const silence = new Deadline(silenceMax, options.signal)
    try {
      await session.watched(node, session.ready(silence.signal, true))
      const url = new URL(node.origin + target)
      if (!since && options.fromStart) url.search += `${url.search && '&'}since=start`
      const headers = { ...(await authorization(caller)), ...request.headers, accept: 'text/event-stream' }
      const resumed = since ? { ...headers, 'last-event-id': since.text } : headers
      for await (const { id, data } of eventsOf(await open(caller, url, { ...request, headers: resumed }, silence))) {
        failures = 0
        ahead = undefined
        silence.restart(Infinity) // the caller may take its time
        session.check()
        if (id && (!since || id.seqno > since.seqno)) {
          since = id
          if (data !== undefined) yield { id: id.text, data }
          else await options.onPosition?.(id.text)
        }
        if (options.signal?.aborted) return
        silence.restart(silenceMax)
      }
      throw new Again('the feed has ended')
    } catch (thrown) {
      // A follower may lag, but not for longer than a call may take.
      const lags = thrown instanceof RequestError && thrown.code === 'TransactionPendingOrUnknown'
      ahead = lags ? (ahead ?? Date.now()) : undefined
      const error = lags && Date.now() - (ahead ?? 0) < session.setup.timeout ? new Again(thrown.message) : thrown
      if (!(error instanceof Again)) throw error
      if (failures === 0) brokeAt = performance.now()
      if (!options.signal?.aborted) session.report(node, error, brokeAt)
      session.failed(node, error)
      await backOff(failures + 3, error, options.signal ?? new AbortController().signal)
    } finally {
      silence.release()
    }
  }
}

async function open({ session }: Caller, first: URL, request: Outgoing, { signal }: Deadline): Promise<Stream> {
  let url: URL | undefined = first
  for (let i = 0; i <= redirectsMax; i++) {
    const stream = await session.channel.transport.send(url, request, signal)
    if (stream.status === 200 && stream.headers.get('content-type')?.startsWith('text/event-stream')) return stream
    const reply = await collect(stream)
    url = redirectOf(reply, url)
    if (url) continue
    if (reply.status === 200) throw new ConnectionError('unsupported', `${first.pathname} is not a feed`)
    throw reply.status === 202 || isTransient(reply) ? later(reply) : new RequestError(reply)
  }
  throw new Again(`more than ${redirectsMax} redirects`)
}

/** An event without data is the feed's position. */
async function* eventsOf({ chunks }: Stream): AsyncGenerator<{ id?: TxID; data?: string }> {
  const decoder = new TextDecoder()
  let event: { id?: TxID; data?: string } = {}
  let rest = ''
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop()!
    for (const line of lines) {
      const [, name, value] = /^([^:\r]*):? ?([^\r]*)/.exec(line)!
      if (name === 'data') event.data = event.data === undefined ? value : `${event.data}\n${value}`
      if (name === 'id') event.id = idOf(value)
      if (line !== '' && line !== '\r') continue
      if (event.data !== undefined) event.id ??= idOf('')
      yield event
      event = {}
    }
    if (rest.length + (event.data?.length ?? 0) > bodyMax) {
      throw new ConnectionError('too_large', `an event has more than ${bodyMax} bytes`)
    }
  }
}

function idOf(text: string): TxID {
  try {
    return parseTxID(text)
  } catch (cause) {
    throw new ConnectionError('unsupported', "an event's ID is not a transaction ID", { cause })
  }
}
