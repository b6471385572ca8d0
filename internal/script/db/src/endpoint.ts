// endpoint wraps a handler: it decodes the path and the query, refuses text that is not UTF-8, and turns the module's errors into responses.
import { addParameters } from './parameters'
import { Invalid, replyTo } from './errors'

interface Body {
  text(): string
  json(): unknown
  arrayBuffer(): ArrayBuffer
}

export function endpoint(handler: (...values: unknown[]) => unknown) {
  return (...values: unknown[]) => {
    try {
      addParameters(values[0])
      guard((values[0] as { body?: Body } | undefined)?.body)
      const result = handler(...values)
      return result instanceof Promise ? result.catch(replyTo) : result
    } catch (error) {
      return replyTo(error)
    }
  }
}

// The node replaces bytes that are not UTF-8, as CCF does. A body may be binary, so only reading it as text is refused.
function guard(body: Body | undefined): void {
  if (typeof body?.arrayBuffer !== 'function') return
  const { text, json } = body
  body.text = () => exact(text.call(body), body)
  body.json = () => {
    const value = json.call(body)
    const decoded = text.call(body)
    if (isSuspect(decoded) && !isUTF16(body)) exact(decoded, body)
    return value
  }
}

const isSuspect = (text: string) => text.includes('\uFFFD') || !text.isWellFormed()

// json() reads UTF-16 with a byte-order mark, and refuses its faults itself.
const isUTF16 = (body: Body) => /^(fffe|feff)/.test(new Uint8Array(body.arrayBuffer().slice(0, 2)).toHex())

// The sender may have meant U+FFFD. Then the text has the same bytes when it is encoded again.
function exact(text: string, body: Body): string {
  if (!isSuspect(text)) return text
  const isSame = new Uint8Array(ccf.strToBuf(text)).toHex() === new Uint8Array(body.arrayBuffer()).toHex()
  if (!isSame || !text.isWellFormed()) throw new Invalid('The request body is not UTF-8. Save or send it as UTF-8.')
  return text
}
