// Hashes, HMAC, key derivation and AES. A node has them as ccf.symmetric. CCF, and Synod before 0.4.0, get the same
// functions from the noble packages, which are slow here and not constant time. synod app deploy warns of such nodes.
import { aeskw, cbc, gcm } from '@noble/ciphers/aes.js'
import { equalBytes } from '@noble/ciphers/utils.js'
import { hkdf } from '@noble/hashes/hkdf.js'
import { hmac } from '@noble/hashes/hmac.js'
import { sha1 } from '@noble/hashes/legacy.js'
import { pbkdf2 } from '@noble/hashes/pbkdf2.js'
import { sha256, sha384, sha512 } from '@noble/hashes/sha2.js'
import type { CHash } from '@noble/hashes/utils.js'
import { copyOf } from './bytes'

const hashes: Record<string, CHash> = { 'SHA-1': sha1, 'SHA-256': sha256, 'SHA-384': sha384, 'SHA-512': sha512 }

const iterationsMax = 2 ** 32 - 1

const view = (buffer: ArrayBuffer) => new Uint8Array(buffer)

function cipherOf(mode: string, key: ArrayBuffer, iv: ArrayBuffer, additionalData: ArrayBuffer) {
  if (mode === 'AES-KW') return aeskw(view(key))
  if (mode === 'AES-CBC') return cbc(view(key), view(iv))
  return gcm(view(key), view(iv), view(additionalData))
}

const inJavaScript: Symmetric = {
  digest: (hash, data) =>
    hash === 'SHA-256' ? ccf.crypto.digest(hash, data) : copyOf(hashes[hash](view(data))).buffer,
  // The HMAC of ccf.crypto takes only text as a key.
  hmac: (hash, key, data) => copyOf(hmac(hashes[hash], view(key), view(data))).buffer,
  verifyHmac: (hash, key, data, mac) => equalBytes(hmac(hashes[hash], view(key), view(data)), view(mac)),
  hkdf: (hash, secret, salt, info, length) =>
    copyOf(hkdf(hashes[hash], view(secret), view(salt), view(info), length)).buffer,
  pbkdf2(hash, password, salt, iterations, length) {
    if (iterations > iterationsMax) throw new RangeError(`iterations must be at most ${iterationsMax}`)
    return copyOf(pbkdf2(hashes[hash], view(password), view(salt), { c: iterations, dkLen: length })).buffer
  },
  encrypt: (mode, key, iv, additionalData, data) =>
    copyOf(cipherOf(mode, key, iv, additionalData).encrypt(view(data))).buffer,
  decrypt: (mode, key, iv, additionalData, data) =>
    copyOf(cipherOf(mode, key, iv, additionalData).decrypt(view(data))).buffer,
}

// symmetric chooses for all functions at once: what a node refuses is never tried again in JavaScript.
export const symmetric = (): Symmetric => ccf.symmetric ?? inJavaScript
