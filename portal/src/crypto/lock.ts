// The lock of a member's keys. This browser stores them only encrypted: once with the passphrase, and once more with
// each passkey. docs/govern/keys.md says what that stops.
import { utf8, type Bytes } from './bytes'
import { inAnyForm, ROUNDS } from './pbes2'

// Secrets are a member's private keys in the clear. Whoever gets them calls wipe.
export interface Secrets {
  memberId: string
  pkcs8: Bytes
  encPkcs8?: Bytes
}

export function wipe(secrets: Secrets): void {
  secrets.pkcs8.fill(0)
  secrets.encPkcs8?.fill(0)
}

interface Ciphertext {
  iv: Bytes
  data: Bytes
}

interface Encrypted {
  signing: Ciphertext
  decryption?: Ciphertext
}

export interface PassphraseCopy extends Encrypted {
  salt: Bytes
  rounds: number
}

export interface PasskeyCopy extends Encrypted {
  id: Bytes // of the WebAuthn credential
  salt: Bytes // the input of its PRF
  name: string
  addedAt: number
}

export interface Lock {
  version: 1
  passphrase: PassphraseCopy
  passkeys: PasskeyCopy[]
}

export const PASSPHRASE_MIN = 8

export const random = (size: number): Bytes => crypto.getRandomValues(new Uint8Array(size))

export async function deriveKey(secret: BufferSource, how: Pbkdf2Params | HkdfParams): Promise<CryptoKey> {
  const base = await crypto.subtle.importKey('raw', secret, how.name, false, ['deriveKey'])
  return crypto.subtle.deriveKey(how, base, { name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt'])
}

// With the additional data, a ciphertext opens only for its own member and purpose.
const gcm = (iv: Bytes, memberId: string, purpose: keyof Encrypted): AesGcmParams => ({
  name: 'AES-GCM',
  iv,
  additionalData: utf8(`synod:key-lock:1 ${memberId} ${purpose}`),
})

export async function encrypt(key: CryptoKey, { memberId, pkcs8, encPkcs8 }: Secrets): Promise<Encrypted> {
  const one = async (purpose: keyof Encrypted, clear: Bytes): Promise<Ciphertext> => {
    const iv = random(12)
    return { iv, data: new Uint8Array(await crypto.subtle.encrypt(gcm(iv, memberId, purpose), key, clear)) }
  }
  return { signing: await one('signing', pkcs8), decryption: encPkcs8 && (await one('decryption', encPkcs8)) }
}

export async function decrypt(key: CryptoKey, memberId: string, { signing, decryption }: Encrypted): Promise<Secrets> {
  const one = async (purpose: keyof Encrypted, { iv, data }: Ciphertext): Promise<Bytes> =>
    new Uint8Array(await crypto.subtle.decrypt(gcm(iv, memberId, purpose), key, data))
  return {
    memberId,
    pkcs8: await one('signing', signing),
    encPkcs8: decryption && (await one('decryption', decryption)),
  }
}

const passphraseKey = (passphrase: string, salt: Bytes, iterations: number): Promise<CryptoKey> =>
  deriveKey(utf8(passphrase), { name: 'PBKDF2', hash: 'SHA-256', salt, iterations })

export async function lockWithPassphrase(secrets: Secrets, passphrase: string): Promise<PassphraseCopy> {
  if (passphrase.length < PASSPHRASE_MIN)
    throw new Error(`The passphrase is too short. Use at least ${PASSPHRASE_MIN} characters.`)
  const salt = random(16)
  return { salt, rounds: ROUNDS, ...(await encrypt(await passphraseKey(passphrase, salt, ROUNDS), secrets)) }
}

export async function openWithPassphrase(memberId: string, copy: PassphraseCopy, passphrase: string): Promise<Secrets> {
  return inAnyForm(passphrase, async form => decrypt(await passphraseKey(form, copy.salt, copy.rounds), memberId, copy))
}
