// Conversions between bytes and texts.
export const toBase64url = (bytes: ArrayBuffer): string =>
  new Uint8Array(bytes).toBase64({ alphabet: 'base64url', omitPadding: true })

export const fromBase64url = (text: string): ArrayBuffer =>
  Uint8Array.fromBase64(text, { alphabet: 'base64url' }).buffer

export const toHex = (bytes: ArrayBuffer): string => new Uint8Array(bytes).toHex()

export const sha256 = (text: string): ArrayBuffer => ccf.crypto.digest('SHA-256', ccf.strToBuf(text))

export const randomHex = (bytes: number): string => crypto.getRandomValues(new Uint8Array(bytes)).toHex()
