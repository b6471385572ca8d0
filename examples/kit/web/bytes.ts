export type Bytes = Uint8Array<ArrayBuffer>

export const utf8 = (text: string): Bytes => new TextEncoder().encode(text)

export function concat(...parts: Uint8Array[]): Bytes {
  const all = new Uint8Array(parts.reduce((size, part) => size + part.length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

export const hex = (bytes: Uint8Array): string => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')

export const base64 = (bytes: Uint8Array): string => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''))

/** Accepts the standard alphabet and that of URLs. */
export const unbase64 = (text: string): Bytes =>
  Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), letter => letter.charCodeAt(0))

export const sha256 = async (bytes: Uint8Array): Promise<Bytes> =>
  new Uint8Array(await crypto.subtle.digest('SHA-256', bytes as Bytes))

/** Returns a number in big-endian order, with at least `size` bytes. */
export function bigEndian(n: number, size = 1): Bytes {
  const bytes: number[] = []
  for (let rest = n; rest > 0 || bytes.length < size; rest = Math.floor(rest / 256)) bytes.unshift(rest % 256)
  return Uint8Array.from(bytes)
}

export const encodePEM = (type: string, bytes: Uint8Array): string =>
  `-----BEGIN ${type}-----\n${base64(bytes).replace(/.{1,64}/g, '$&\n')}-----END ${type}-----\n`

/** Returns the first block of this type. */
export function decodePEM(type: string, text: string): Bytes | undefined {
  const block = new RegExp(`-----BEGIN ${type}-----([A-Za-z0-9+/=\\s]*)-----END ${type}-----`).exec(text)
  return block ? unbase64(block[1]) : undefined
}
