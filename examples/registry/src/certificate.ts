// The fields of an X.509 certificate that did:x509 names. The node has parsed and verified the certificate before.
import { Malformed } from './formats/cbor'
import { readUtf8 } from './text'

export interface Certificate {
  /** SubjectPublicKeyInfo, as DER. */
  publicKey: Uint8Array
  /** Attributes of the subject, as [OID, value]. The value is undefined if its encoding is not UTF-8 or ASCII. */
  subject: [string, string | undefined][]
  /** Alternative names, as [type, value]. */
  names: [string, string][]
  extendedUsages: string[]
  fulcioIssuer: string | undefined
  maySign: boolean
}

interface Element {
  tag: number
  content: Uint8Array
  whole: Uint8Array
}

const tag = { utf8: 0x0c, printable: 0x13, ia5: 0x16, version: 0xa0, extensions: 0xa3 }
const NAME_TYPES: Record<number, string> = { 129: 'email', 130: 'dns', 134: 'uri' }
const oid = { keyUsage: '2.5.29.15', names: '2.5.29.17', extendedUsage: '2.5.29.37', fulcio: '1.3.6.1.4.1.57264.1.1' }

const unreadable = () => new Malformed('The first certificate in x5chain (33) cannot be read.')

/** Splits DER into the elements that follow each other. */
function elements(der: Uint8Array): Element[] {
  const all: Element[] = []
  for (let start = 0; start < der.length;) {
    let at = start + 2
    let length = der[start + 1] ?? Number.NaN
    if (length >= 0x80) {
      const digits = der.subarray(at, at + length - 0x80)
      at += digits.length
      length = digits.reduce((sum, digit) => sum * 256 + digit, 0)
    }
    const end = at + length
    if (!(end <= der.length)) throw unreadable()
    all.push({ tag: der[start] as number, content: der.subarray(at, end), whole: der.subarray(start, end) })
    start = end
  }
  return all
}

function nth(list: Element[], index: number): Element {
  const element = list[index]
  if (!element) throw unreadable()
  return element
}

const first = (der: Uint8Array) => nth(elements(der), 0).content

function readOid(bytes: Uint8Array): string {
  const arcs: bigint[] = []
  let arc = 0n
  for (const byte of bytes) {
    arc = (arc << 7n) | BigInt(byte & 0x7f)
    if (byte >= 0x80) continue
    if (arcs.length > 0) arcs.push(arc)
    else arcs.push(...(arc < 80n ? [arc / 40n, arc % 40n] : [2n, arc - 80n]))
    arc = 0n
  }
  return arcs.join('.')
}

function readText(bytes: Uint8Array): string {
  try {
    return readUtf8(bytes)
  } catch {
    throw unreadable()
  }
}

function readName(name: Element): Certificate['subject'] {
  return elements(name.content)
    .flatMap(set => elements(set.content))
    .map(attribute => {
      const parts = elements(attribute.content)
      const value = nth(parts, 1)
      const readable = [tag.utf8, tag.printable, tag.ia5].includes(value.tag)
      return [readOid(nth(parts, 0).content), readable ? readText(value.content) : undefined]
    })
}

export function readCertificate(der: Uint8Array): Certificate {
  // RFC 5280, section 4.1: serial number, algorithm, issuer, validity, subject, key, and optional fields.
  const fields = elements(first(first(der))).filter(field => field.tag !== tag.version)
  const wrapped = fields.find(field => field.tag === tag.extensions)
  const extensions = new Map<string, Uint8Array>()
  for (const extension of wrapped ? elements(first(wrapped.content)) : []) {
    const parts = elements(extension.content)
    extensions.set(readOid(nth(parts, 0).content), nth(parts, parts.length - 1).content)
  }
  const listOf = (id: string) => {
    const value = extensions.get(id)
    return value ? elements(first(value)) : []
  }
  const usage = extensions.get(oid.keyUsage)
  const fulcio = extensions.get(oid.fulcio)
  return {
    publicKey: nth(fields, 5).whole,
    subject: readName(nth(fields, 4)),
    names: listOf(oid.names).flatMap((name): Certificate['names'] => {
      const type = NAME_TYPES[name.tag]
      return type ? [[type, readText(name.content)]] : []
    }),
    extendedUsages: listOf(oid.extendedUsage).map(element => readOid(element.content)),
    fulcioIssuer: fulcio && readText(fulcio),
    maySign: !usage || (first(usage)[1] ?? 0) >= 0x80, // the first bit is digitalSignature
  }
}
