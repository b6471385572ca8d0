import { type Bytes, base64 } from './bytes.js'

/** A response of the service. */
export class Reply {
  constructor(
    readonly status: number,
    readonly headers: Headers,
    readonly body: Bytes,
  ) {}

  text(): string {
    return new TextDecoder().decode(this.body)
  }

  json<T = unknown>(): T {
    return JSON.parse(this.text())
  }

  /** For JSON.stringify, which would lose the headers. The body is in base64. */
  toJSON(): Record<string, unknown> {
    return { ...(this as object), headers: Object.fromEntries(this.headers), body: base64(this.body) }
  }
}
