// What a body holds. A stream costs more than the rest of a request, so it is made only when somebody uses it.
import '../streams'
import { concat, copyOf } from './bytes'
import { lazy } from './lazy'

// Data is well-formed text, or a buffer that nobody changes.
export type Data = string | ArrayBuffer

// The standard gives scripts no way to ask whether a stream was read. _disturbed is of web-streams-polyfill.
export type Stream = ReadableStream<Uint8Array> & { _disturbed?: boolean }

// bufferOf returns a copy, which its receiver may change.
export const bufferOf = (data: Data): ArrayBuffer => (typeof data === 'string' ? ccf.strToBuf(data) : data.slice(0))

// Middleware copies a response with new Response(r.body, r). This map leads from r.body back to the content.
export const contentOfStream = new WeakMap<object, Content>()

export class Content {
  #source: Data | Stream
  #isStream: boolean
  #taken = false
  #shown: Stream | undefined

  constructor(source: Data | Stream, isStream = false) {
    this.#source = source
    this.#isStream = isStream
  }

  get isStream(): boolean {
    return this.#isStream
  }

  get used(): boolean {
    return this.#taken || (this.#isStream && this.#open()._disturbed === true)
  }

  get stream(): Stream {
    this.#shown ??= this.#isStream ? this.#open() : lazy(() => this.#open())
    contentOfStream.set(this.#shown, this)
    return this.#shown
  }

  checkUnread(): void {
    if (this.used || (this.#isStream && this.#open().locked)) throw new TypeError('the body has already been read')
  }

  // take reads all of the content. Only a stream needs a promise.
  take(): Data | Promise<ArrayBuffer> {
    this.checkUnread()
    this.#taken = true
    return this.#isStream ? readAll(this.#open()) : (this.#source as Data)
  }

  // split returns two contents that take the place of this one.
  split(): Content[] {
    this.checkUnread()
    if (!this.#isStream) return [new Content(this.take() as Data), new Content(this.#source)]
    const branches = this.#open().tee()
    return branches.map(branch => new Content(branch, true))
  }

  #open(): Stream {
    if (!this.#isStream) {
      this.#source = streamOf(this.#source as Data)
      this.#isStream = true
      if (this.#taken) this.#source.getReader()
    }
    return this.#source as Stream
  }
}

function streamOf(data: Data): Stream {
  const bytes = new Uint8Array(bufferOf(data))
  return new ReadableStream({
    start(controller) {
      if (bytes.length > 0) controller.enqueue(bytes)
      controller.close()
    },
  })
}

async function readAll(stream: Stream): Promise<ArrayBuffer> {
  const chunks: Uint8Array[] = []
  const reader = stream.getReader()
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return concat(chunks).buffer
    chunks.push(copyOf(value))
  }
}
