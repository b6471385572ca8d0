// Forms as the body of a Request or a Response.
import '../random'
import '../url'
import { getMultipartBoundary, parseMultipart } from '@remix-run/multipart-parser'
import { Blob, File, FormData } from '../blob'
import type { Bytes } from './bytes'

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

// parseForm reads a body that has the given content type.
export function parseForm(bytes: Bytes, type: string): FormData {
  const form = new FormData()
  if (/^application\/x-www-form-urlencoded\b/i.test(type)) {
    new URLSearchParams(new TextDecoder().decode(bytes)).forEach((value, name) => void form.append(name, value))
    return form
  }
  const boundary = /^multipart\/form-data\b/i.test(type) && getMultipartBoundary(type)
  if (!boundary) throw new TypeError('the content type is not that of a form')
  for (const part of parseMultipart(bytes, { boundary, maxFileSize: bytes.length, maxTotalSize: bytes.length })) {
    const value =
      part.filename === undefined ? part.text : new File(part.content, part.filename, { type: part.mediaType })
    form.append(part.name ?? '', value)
  }
  return form
}
