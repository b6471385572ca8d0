// Forms as the body of a Request or a Response.
import '../random'
import '../url'
import { Blob, FormData } from '../blob'
import type { Bytes } from './bytes'
import { extractMimeType } from './mime'
import { parseMultipart } from './multipart'

// encodeForm returns a form as multipart/form-data. The blob's type has the boundary.
export function encodeForm(form: FormData): Blob {
  const boundary = `----form-${crypto.randomUUID()}`
  const crlf = (text: string): string => text.replace(/\r\n?|\n/g, '\r\n')
  const quoted = (text: string): string => `"${text.replace(/["\r\n]/g, encodeURIComponent)}"`
  const parts = [...form].flatMap(([name, value]) => {
    const head = `--${boundary}\r\nContent-Disposition: form-data; name=${quoted(crlf(name))}`
    if (typeof value === 'string') return [`${head}\r\n\r\n${crlf(value)}\r\n`]
    return [
      `${head}; filename=${quoted(value.name)}\r\nContent-Type: ${value.type || 'application/octet-stream'}\r\n\r\n`,
      value,
      '\r\n',
    ]
  })
  return new Blob([...parts, `--${boundary}--\r\n`], { type: `multipart/form-data; boundary=${boundary}` })
}

function parseURLEncoded(bytes: Bytes): FormData {
  const form = new FormData()
  const text = new TextDecoder().decode(bytes)
  for (const [name, value] of new URLSearchParams(text)) form.append(name, value)
  return form
}

// parseForm reads a body that has the given content type.
export function parseForm(bytes: Bytes, contentType: string): FormData {
  const type = extractMimeType(contentType)
  if (type?.essence === 'application/x-www-form-urlencoded') return parseURLEncoded(bytes)
  if (type?.essence !== 'multipart/form-data') throw new TypeError('the content type is not that of a form')
  const boundary = type.parameters.get('boundary')
  if (!boundary) throw new TypeError('the content type of the form has no boundary')
  return parseMultipart(bytes, boundary)
}
