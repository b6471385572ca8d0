// The functions of `ccf` take and return ArrayBuffers; the formats use Uint8Arrays.
import { ccf } from '@microsoft/ccf-app/global'
import { base64 } from 'kit/app'

export const buffer = (bytes: Uint8Array) => bytes.slice().buffer as ArrayBuffer

export const utf8 = (text: string) => new Uint8Array(ccf.strToBuf(text))

export const sha256 = (bytes: Uint8Array) => new Uint8Array(ccf.crypto.digest('SHA-256', buffer(bytes)))

export const base64url = (bytes: Uint8Array) => base64(bytes).replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '')

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'

/** Reads base64 or base64url that the node or the constitution has checked. */
export function unbase64(text: string): Uint8Array {
  const bytes: number[] = []
  let bits = 0
  let count = 0
  for (const digit of text.replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '')) {
    bits = ((bits << 6) | DIGITS.indexOf(digit)) & 0xffff
    count += 6
    if (count >= 8) {
      count -= 8
      bytes.push(bits >> count)
    }
  }
  return Uint8Array.from(bytes)
}

export const pem = (type: string, der: Uint8Array) =>
  `-----BEGIN ${type}-----\n${base64(der).replace(/.{64}(?=.)/g, '$&\n')}\n-----END ${type}-----\n`
