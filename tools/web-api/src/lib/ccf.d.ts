// The part of the ccf object that these modules use.
type PemPair = { privateKey: string; publicKey: string }
type SigningAlgorithm = { name: string; hash?: string; saltLength?: number }
type WrapParameters = { name: string; label?: ArrayBuffer }

type Crypt = (
  mode: string,
  key: ArrayBuffer,
  iv: ArrayBuffer,
  additionalData: ArrayBuffer,
  data: ArrayBuffer,
) => ArrayBuffer

interface Symmetric {
  digest(hash: string, data: ArrayBuffer): ArrayBuffer
  hmac(hash: string, key: ArrayBuffer, data: ArrayBuffer): ArrayBuffer
  verifyHmac(hash: string, key: ArrayBuffer, data: ArrayBuffer, mac: ArrayBuffer): boolean
  hkdf(hash: string, secret: ArrayBuffer, salt: ArrayBuffer, info: ArrayBuffer, length: number): ArrayBuffer
  pbkdf2(hash: string, password: ArrayBuffer, salt: ArrayBuffer, iterations: number, length: number): ArrayBuffer
  encrypt: Crypt
  decrypt: Crypt
}

declare const ccf: {
  symmetric?: Symmetric
  keyAgreement?: { ecdh(privateKey: string, publicKey: string): ArrayBuffer }
  strToBuf(text: string): ArrayBuffer
  bufToStr(data: ArrayBuffer): string
  crypto: Record<`${string}emToJwk`, (pem: string) => JsonWebKey> &
    Record<`${string}wkToPem`, (jwk: JsonWebKey) => string> & {
      digest(name: 'SHA-256', data: ArrayBuffer): ArrayBuffer
      generateAesKey(bits: number): ArrayBuffer
      generateRsaKeyPair(bits: number, exponent: number): PemPair
      generateEcdsaKeyPair(curve: string): PemPair
      generateEddsaKeyPair(curve: string): PemPair
      sign(algorithm: SigningAlgorithm, pem: string, data: ArrayBuffer): ArrayBuffer
      verifySignature(algorithm: SigningAlgorithm, pem: string, signature: ArrayBuffer, data: ArrayBuffer): boolean
      wrapKey(data: ArrayBuffer, pem: ArrayBuffer, parameters: WrapParameters): ArrayBuffer
      unwrapKey(data: ArrayBuffer, pem: ArrayBuffer, parameters: WrapParameters): ArrayBuffer
    }
}

declare module 'core-js/*'
declare module 'whatwg-url' {
  export const URL: typeof globalThis.URL
  export const URLSearchParams: typeof globalThis.URLSearchParams
}
