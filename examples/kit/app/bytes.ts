import { ccf } from '@microsoft/ccf-app/global'

type Bytes = ArrayBuffer | Uint8Array

/** The engine has these methods, but the types of ES2020 lack them. */
const viewOf = (bytes: Bytes) => new Uint8Array(bytes) as unknown as { toHex(): string; toBase64(): string }

export const hex = (bytes: Bytes) => viewOf(bytes).toHex()
export const base64 = (bytes: Bytes) => viewOf(bytes).toBase64()

export const sha256 = (data: Bytes | string): ArrayBuffer =>
  ccf.crypto.digest('SHA-256', typeof data === 'string' ? ccf.strToBuf(data) : new Uint8Array(data).buffer)
