// Writes DER, for the certificates and key files that the page makes. The reader is that of clients/typescript.
import { concat, utf8, type Bytes } from './bytes'

function length(n: number): Bytes {
  if (n < 0x80) return Uint8Array.of(n)
  const bytes: number[] = []
  for (let rest = n; rest > 0; rest = Math.floor(rest / 256)) bytes.unshift(rest % 256)
  return Uint8Array.of(0x80 | bytes.length, ...bytes)
}

export const tlv = (tag: number, ...content: Uint8Array[]): Bytes => {
  const body = concat(...content)
  return concat(Uint8Array.of(tag), length(body.length), body)
}

export const seq = (...items: Uint8Array[]) => tlv(0x30, ...items)
export const set = (...items: Uint8Array[]) => tlv(0x31, ...items)
export const octets = (b: Uint8Array) => tlv(0x04, b)
export const bits = (b: Uint8Array) => tlv(0x03, Uint8Array.of(0), b)
export const nul = () => tlv(0x05)
export const bool = (v: boolean) => tlv(0x01, Uint8Array.of(v ? 0xff : 0))
export const utf8String = (s: string) => tlv(0x0c, utf8(s))
export const explicit = (n: number, ...items: Uint8Array[]) => tlv(0xa0 | n, ...items)

// integer writes an unsigned big-endian number: minimal, with a zero before a
// set sign bit.
export function integer(b: Uint8Array | number): Bytes {
  let v = typeof b === 'number' ? unsigned(b) : b
  let i = 0
  while (i < v.length - 1 && v[i] === 0) i++
  v = v.subarray(i)
  return v[0]! & 0x80 ? tlv(0x02, Uint8Array.of(0), v) : tlv(0x02, v)
}

function unsigned(n: number): Bytes {
  const out: number[] = []
  do {
    out.unshift(n % 256)
    n = Math.floor(n / 256)
  } while (n > 0)
  return Uint8Array.from(out)
}

export function oid(s: string): Bytes {
  const [a, b, ...rest] = s.split('.').map(Number) as [number, number, ...number[]]
  const out = [a * 40 + b]
  for (const n of rest) {
    const part = [n % 128]
    for (let r = Math.floor(n / 128); r > 0; r = Math.floor(r / 128)) part.unshift(0x80 | (r % 128))
    out.push(...part)
  }
  return tlv(0x06, Uint8Array.from(out))
}

// time is UTCTime before 2050 and GeneralizedTime from then on (RFC 5280, 4.1.2.5).
export function time(t: Date): Bytes {
  const s = t.toISOString().replace(/[-:T]/g, '').replace(/\.\d+/, '')
  return t.getUTCFullYear() < 2050 ? tlv(0x17, utf8(s.slice(2))) : tlv(0x18, utf8(s))
}

// derSignature turns r‖s into the DER pair that certificates hold.
export function derSignature(raw: Uint8Array): Bytes {
  const half = raw.length / 2
  return seq(integer(raw.subarray(0, half)), integer(raw.subarray(half)))
}
