// multipart/form-data (RFC 7578), with names as the HTML standard writes them.
//
// @remix-run/multipart-parser would not do: it keeps %22 in names, drops their backslashes, and drops the parameters
// of a file's type.
import { File, FormData } from '../blob'
import type { Bytes } from './bytes'

// Parts and headers cost far more time for each byte than content does.
const mostParts = 1000
const mostHeaderBytes = 8192

function malformed(fault: string): never {
  throw new TypeError(`the body is not a valid form: ${fault}`)
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
const fromBinary = (text: string): Bytes => Uint8Array.from(text, c => c.charCodeAt(0))
const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)

// decoded turns any fault of a decoder into the TypeError that formData has for a bad body.
function decoded(what: string, decode: () => string): string {
  try {
    return decode()
  } catch {
    return malformed(`${what} cannot be decoded`)
  }
}

function hasAt(bytes: Uint8Array, wanted: Uint8Array, at: number): boolean {
  for (let i = 0; i < wanted.length; i++) {
    if (bytes[at + i] !== wanted[i]) return false
  }
  return true
}

// find takes linear time: it stops only at a CR, and a boundary has none.
function find(bytes: Uint8Array, wanted: Uint8Array, from: number): number {
  let at = bytes.indexOf(wanted[0], from)
  while (at >= 0 && !hasAt(bytes, wanted, at)) at = bytes.indexOf(wanted[0], at + 1)
  return at
}

// Browsers write a quote as %22, and a backslash as it is. Other clients escape both with a backslash.
const quotings = [
  {
    parameter: /;\s*([\w*-]+)\s*=\s*(?:"([^"]*)"|([^;"\s]+))\s*/gy,
    unquote: (text: string) => text.replace(/%(0A|0D|22)/gi, decodeURIComponent),
  },
  {
    parameter: /;\s*([\w*-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;"\s]+))\s*/gy,
    unquote: (text: string) => text.replace(/\\(.)/g, '$1'),
  },
]

function parametersOf(disposition: string): Map<string, string> {
  const [, list] = /^form-data\s*(;.*?);?$/is.exec(disposition) ?? malformed('a part is not form-data with a name')
  for (const { parameter, unquote } of quotings) {
    const matches = [...list.matchAll(parameter)]
    if (matches.map(([whole]) => whole).join('') !== list) continue
    const parameters = new Map(matches.map(([, name, quoted, bare]) => [name.toLowerCase(), bare ?? unquote(quoted)]))
    if (parameters.size < matches.length) malformed('a Content-Disposition has a parameter twice')
    return parameters
  }
  return malformed('a Content-Disposition cannot be read')
}

// filenameOf prefers the form of RFC 8187, which has a charset.
function filenameOf(parameters: Map<string, string>): string | undefined {
  const extended = parameters.get('filename*')
  const match = /^([\w-]+)'[\w-]*'([ -~]*)$/.exec(extended ?? '')
  if (!match) return parameters.get('filename') ?? extended
  const [, charset, escaped] = match
  const binary = escaped.replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)))
  return decoded('a filename', () => new TextDecoder(charset).decode(fromBinary(binary)))
}

function headersOf(head: string): Map<string, string> {
  const [padding, ...lines] = head.split('\r\n')
  if (/[^ \t]/.test(padding)) malformed('a boundary is not at the end of its line')
  const headers = new Map<string, string>()
  for (const line of lines) {
    const [, name, value] = /^[ \t]*([!-9;-~]+)[ \t]*:([^\r\n]*)$/.exec(line) ?? malformed('a header cannot be read')
    headers.set(name.toLowerCase(), value.trim())
  }
  return headers
}

function addPart(form: FormData, part: Bytes): void {
  const emptyLine = bytesOf('\r\n\r\n')
  const end = find(part, emptyLine, 0)
  if (end < 0) malformed('the headers of a part do not end')
  if (end > mostHeaderBytes) malformed(`the headers of a part have more than ${mostHeaderBytes} bytes`)
  const headers = headersOf(textOf(part.subarray(0, end)))
  const parameters = parametersOf(headers.get('content-disposition') ?? '')
  const name = parameters.get('name') ?? malformed('a part has no name')
  const filename = filenameOf(parameters)
  let content = part.subarray(end + emptyLine.length)
  if (headers.get('content-transfer-encoding')?.toLowerCase() === 'base64') {
    content = fromBinary(decoded('a part in base64', () => atob(textOf(content))))
  }
  const type = headers.get('content-type') ?? 'text/plain'
  form.append(name, filename === undefined ? textOf(content) : new File([content], filename, { type }))
}

export function parseMultipart(bytes: Bytes, boundary: string): FormData {
  const delimiter = bytesOf(`\r\n--${boundary}`)
  const first = delimiter.subarray(2)
  const dashes = bytesOf('--')

  function nextDelimiter(from: number): number {
    const at = find(bytes, delimiter, from)
    return at < 0 ? malformed('its last boundary is missing') : at
  }

  const form = new FormData()
  let start = hasAt(bytes, first, 0) ? first.length : nextDelimiter(0) + delimiter.length
  for (let parts = 0; !hasAt(bytes, dashes, start); parts++) {
    if (parts === mostParts) malformed(`it has more than ${mostParts} parts`)
    const end = nextDelimiter(start)
    addPart(form, bytes.subarray(start, end))
    start = end + delimiter.length
  }
  return form
}
