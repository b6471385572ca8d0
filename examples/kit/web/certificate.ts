// Self-signed X.509 certificates (RFC 5280), which browsers cannot make by themselves.
import { type Bytes, concat, utf8 } from './client'

function bigEndian(n: number): Bytes {
  return n < 256 ? Uint8Array.of(n) : Uint8Array.of(...bigEndian(n >> 8), n & 255)
}

function der(tag: number, ...parts: Uint8Array[]): Bytes {
  const content = concat(parts)
  const size = bigEndian(content.length)
  return concat([Uint8Array.of(tag), content.length < 128 ? size : Uint8Array.of(128 | size.length, ...size), content])
}

const sequence = (...parts: Uint8Array[]) => der(0x30, ...parts)
const oid = (...bytes: number[]) => der(0x06, Uint8Array.from(bytes))

function integer(bytes: Uint8Array): Bytes {
  let digits = bytes
  while (digits.length > 1 && digits[0] === 0) digits = digits.subarray(1)
  return der(0x02, digits[0] < 128 ? digits : Uint8Array.of(0, ...digits))
}

function time(ms: number): Bytes {
  const text = new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '')
  return text < '2050' ? der(0x17, utf8(text.slice(2))) : der(0x18, utf8(text))
}

/** Returns a certificate for a key on P-384. It is valid for a year, from five minutes ago: clocks differ. */
export async function selfSigned(pair: CryptoKeyPair, commonName: string): Promise<Bytes> {
  const ecdsaWithSHA384 = sequence(oid(0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 3))
  const name = sequence(der(0x31, sequence(oid(0x55, 4, 3), der(0x0c, utf8(commonName)))))
  const from = Date.now() - 5 * 60_000
  const signed = sequence(
    der(0xa0, integer(Uint8Array.of(2))),
    integer(crypto.getRandomValues(new Uint8Array(16))),
    ecdsaWithSHA384,
    name,
    sequence(time(from), time(from + 365 * 86_400_000)),
    name,
    new Uint8Array(await crypto.subtle.exportKey('spki', pair.publicKey)),
  )
  const rs = new Uint8Array(await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-384' }, pair.privateKey, signed))
  const signature = sequence(integer(rs.subarray(0, 48)), integer(rs.subarray(48)))
  return sequence(signed, ecdsaWithSHA384, der(0x03, Uint8Array.of(0), signature))
}

/** Returns the content of a DER element, and the bytes after the element. */
function split(bytes: Bytes): [content: Bytes, rest: Bytes] {
  const start = bytes[1] < 128 ? 2 : 2 + bytes[1] - 128
  const size = bytes[1] < 128 ? bytes[1] : bytes.subarray(2, start).reduce((n, byte) => n * 256 + byte, 0)
  return [bytes.subarray(start, start + size), bytes.subarray(start + size)]
}

/** Returns the subject's common name, or '' if there is none. */
export function nameOf(certificate: Bytes): string {
  let [fields] = split(split(certificate)[0])
  // Version (optional), serial number, algorithm, issuer and validity come first.
  for (let skip = fields[0] === 0xa0 ? 5 : 4; skip > 0; skip--) fields = split(fields)[1]
  const [subject] = split(fields)
  let name = ''
  for (let rest = subject; rest.length > 0; rest = split(rest)[1]) {
    const [type, value] = split(split(split(rest)[0])[0])
    if (type.join() === '85,4,3') name = new TextDecoder().decode(split(value)[0])
  }
  return name
}
