// The part of the ccf object that these modules use.
type PemPair = { privateKey: string; publicKey: string }
type SigningAlgorithm = { name: string; hash?: string; saltLength?: number }
type WrapParameters = { name: string; label?: ArrayBuffer }

declare const ccf: {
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
