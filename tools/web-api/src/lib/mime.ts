export const token = /^[\w!#$%&'*+.^`|~-]+$/

const listItem = /(?:[^",]|"(?:[^"\\]|\\.?)*"?)+/g
const parameter = /;[ \t]*([^;=]*)(?:=(?:"((?:[^"\\]|\\.?)*)[^;]*|([^;]*)))?/g

export type MimeType = { essence: string; parameters: Map<string, string> }

// parse is "parse a MIME type" of the MIME Sniffing standard.
function parse(text: string): MimeType | undefined {
  const essence = text.split(';', 1)[0].trimEnd()
  const parts = essence.split('/')
  if (parts.length !== 2 || !parts.every(part => token.test(part))) return undefined
  const parameters = new Map<string, string>()
  for (const [, name, quoted, bare] of text.matchAll(parameter)) {
    const value = quoted?.replace(/\\(.)/g, '$1') ?? (bare?.trimEnd() || undefined)
    const isValid = token.test(name) && value !== undefined && /^[\t -~\x80-\xff]*$/.test(value)
    if (isValid && !parameters.has(name.toLowerCase())) parameters.set(name.toLowerCase(), value)
  }
  return { essence: essence.toLowerCase(), parameters }
}

function serialise({ essence, parameters }: MimeType): string {
  const quoted = (value: string) => (token.test(value) ? value : `"${value.replace(/["\\]/g, '\\$&')}"`)
  const pairs = Array.from(parameters, ([name, value]) => `;${name}=${quoted(value)}`)
  return essence + pairs.join('')
}

// extractMimeType is "extract a MIME type" of the Fetch standard, for the value of Content-Type.
export function extractMimeType(header: string): MimeType | undefined {
  let last: MimeType | undefined
  let charset: string | undefined
  for (const item of header.match(listItem) ?? []) {
    const type = parse(item.trim())
    if (!type || type.essence === '*/*') continue
    if (type.essence !== last?.essence) charset = type.parameters.get('charset')
    if (charset !== undefined && !type.parameters.has('charset')) type.parameters.set('charset', charset)
    last = type
  }
  return last
}

export function mimeTypeOf(header: string): string {
  const type = extractMimeType(header)
  return type ? serialise(type) : ''
}
