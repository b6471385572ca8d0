import { ccf } from '@microsoft/ccf-app/global'

type Bytes = ArrayBuffer | Uint8Array

export const hex = (bytes: Bytes): string =>
  Array.from(new Uint8Array(bytes), byte => byte.toString(16).padStart(2, '0')).join('')

export const sha256 = (data: Bytes | string): ArrayBuffer =>
  ccf.crypto.digest('SHA-256', typeof data === 'string' ? ccf.strToBuf(data) : new Uint8Array(data).buffer)

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

/** Scripts in the service have no btoa. */
export function base64(data: Bytes): string {
  const bytes = new Uint8Array(data)
  let text = ''
  for (let at = 0; at < bytes.length; at += 3) {
    const group = (bytes[at] << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0)
    for (let i = 0; i < 4; i++) text += at + i <= bytes.length ? alphabet[(group >> (18 - 6 * i)) & 63] : '='
  }
  return text
}
