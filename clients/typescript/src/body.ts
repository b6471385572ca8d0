// The bodies of requests: all that fetch accepts, and JSON.
import { type Bytes, concat, hex, sha256, utf8 } from './bytes.js'
import { ConnectionError } from './errors.js'
import { bodyMax } from './http.js'
import { strictJSON, tagOf } from './json-body.js'
import { Again, join } from './retry.js'

const binary = 'application/octet-stream'

/** Returns the bytes of a body, and their content type. A Blob, a FormData or a stream needs `readBody`. */
export function encodeBody(body: unknown): [Bytes?, string?] {
  if (body === undefined) return []
  if (typeof body === 'string') return [utf8(body), 'text/plain; charset=utf-8']
  if (tagOf(body) === 'URLSearchParams') return [utf8(`${body}`), 'application/x-www-form-urlencoded;charset=UTF-8']
  const bytes = copyOfBytes(body)
  return bytes ? [bytes, binary] : [utf8(strictJSON(body)), 'application/json']
}

/** Is `encodeBody` for every kind of body. It reads a stream to its end, because a retry needs the same bytes. */
export async function readBody(body: unknown, signal = new AbortController().signal): Promise<[Bytes?, string?]> {
  if (isBlob(body)) return [await bytesOfBlob(body), body.type || binary]
  if (tagOf(body) === 'FormData') return multipart(body as FormData)
  const chunks = chunksOf(body)
  return chunks ? [await drain(chunks, signal), binary] : encodeBody(body)
}

function copyOfBytes(value: unknown): Bytes | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice()
  const isBuffer = ['ArrayBuffer', 'SharedArrayBuffer'].includes(tagOf(value))
  return isBuffer ? new Uint8Array(value as ArrayBuffer).slice() : undefined
}

const isBlob = (value: unknown): value is Blob => ['Blob', 'File'].includes(tagOf(value))
const bytesOfBlob = async (blob: Blob) => new Uint8Array(await blob.arrayBuffer())

/**
 * Encodes a form as the HTML standard says. The boundary of fetch is random, so the service would refuse a call that is
 * repeated with its key, for having another body. This boundary is a digest of the content.
 */
async function multipart(form: FormData): Promise<[Bytes, string]> {
  const parts = await Promise.all([...form].map(([name, value]) => partOf(name, value)))
  const boundary = hex(sha256(concat(parts)))
  const framed = parts.flatMap(part => [utf8(`--${boundary}\r\n`), part, utf8('\r\n')])
  return [concat([...framed, utf8(`--${boundary}--\r\n`)]), `multipart/form-data; boundary=${boundary}`]
}

async function partOf(name: string, value: string | File): Promise<Bytes> {
  const withCRLF = (text: string) => text.replace(/\r\n?|\n/g, '\r\n')
  const quoted = (text: string) => `"${text.replace(/["\r\n]/g, encodeURIComponent)}"`
  const disposition = `Content-Disposition: form-data; name=${quoted(withCRLF(name))}`
  if (typeof value === 'string') return utf8(`${disposition}\r\n\r\n${withCRLF(value)}`)
  const head = `${disposition}; filename=${quoted(value.name)}\r\nContent-Type: ${value.type || binary}\r\n\r\n`
  return concat([utf8(head), await bytesOfBlob(value)])
}

type Chunks = { next(): Promise<{ done?: boolean; value?: unknown }>; return?(): Promise<unknown> }

// A generator that has ended looks like an empty one.
const used = new WeakSet<Chunks>()

/** Returns undefined if the body is no stream. It refuses one that was read before, which would be sent in part. */
function chunksOf(body: unknown): Chunks | undefined {
  if (typeof body !== 'object' || body === null) return undefined
  if (tagOf(body) === 'ReadableStream') {
    // Only Response can tell that a stream was read. It throws a TypeError then.
    const reader = new Response(body as ReadableStream).body!.getReader()
    return { next: () => reader.read(), return: () => reader.cancel() }
  }
  if (!(Symbol.asyncIterator in body)) return undefined
  const chunks = (body as AsyncIterable<unknown>)[Symbol.asyncIterator]()
  if (used.has(chunks) || ('readableDidRead' in body && body.readableDidRead)) {
    throw new TypeError('the body is a stream that was read before: open it again, or pass its bytes')
  }
  used.add(chunks)
  return chunks
}

async function drain(chunks: Chunks, signal: AbortSignal): Promise<Bytes> {
  const parts: Bytes[] = []
  let size = 0
  try {
    for (;;) {
      const { done, value } = await join(Promise.resolve(chunks.next()), signal)
      if (done) return concat(parts)
      const part = typeof value === 'string' ? utf8(value) : copyOfBytes(value)
      if (!part) throw new TypeError(`the body's stream has a chunk of the type ${tagOf(value)}: want bytes or text`)
      size += part.length
      if (size > bodyMax) throw new TypeError(`the body's stream has more than ${bodyMax} bytes`)
      parts.push(part)
    }
  } catch (error) {
    // A stream that hangs may not end either, so this does not wait.
    Promise.resolve(chunks.return?.()).catch(() => {})
    if (!(error instanceof Again)) throw error
    throw new ConnectionError('unreachable', "nothing was sent: the body's stream did not end in time", {
      cause: signal.reason,
    })
  }
}
