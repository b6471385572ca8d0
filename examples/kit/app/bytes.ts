import { ccf } from '@microsoft/ccf-app/global'

type Bytes = ArrayBuffer | Uint8Array

export const hex = (bytes: Bytes) => new Uint8Array(bytes).toHex()
export const base64 = (bytes: Bytes) => new Uint8Array(bytes).toBase64()

export const sha256 = (data: Bytes | string): ArrayBuffer =>
  ccf.crypto.digest('SHA-256', typeof data === 'string' ? ccf.strToBuf(data) : new Uint8Array(data).buffer)
