// The keys of members and users: their creation, their file, and the form in which this browser stores them.
import { convertKey } from '../commands'
import { wipe, type Lock, type Secrets } from './lock'
import { decryptKey, encryptKey } from './pbes2'
import { decodeOne, decodePEM, encodePEM } from './pem'
import { utf8, text, type Bytes } from './bytes'
import { memberID, parsePEMCertificate, selfSigned } from './x509'
import type { Unsigned } from './cose'

const EC = { name: 'ECDSA', namedCurve: 'P-384' }
const OAEP = { name: 'RSA-OAEP', hash: 'SHA-256' }

// Fresh holds keys in the clear. It lives only until they are stored, or written to a key file.
export interface Fresh extends Secrets {
  certificate: string
  encryptionKey?: string
}

export async function makeMember(name: string, recovery: boolean, now: Date): Promise<Fresh> {
  const pair = await crypto.subtle.generateKey(EC, true, ['sign', 'verify'])
  const der = await selfSigned(pair, name, 365, now)
  const fresh: Fresh = {
    memberId: await memberID(der),
    certificate: encodePEM('CERTIFICATE', der),
    pkcs8: new Uint8Array(await crypto.subtle.exportKey('pkcs8', pair.privateKey)),
  }
  if (recovery) {
    const rsa = await crypto.subtle.generateKey(
      { ...OAEP, modulusLength: 2048, publicExponent: Uint8Array.of(1, 0, 1) },
      true,
      ['encrypt', 'decrypt'],
    )
    fresh.encPkcs8 = new Uint8Array(await crypto.subtle.exportKey('pkcs8', rsa.privateKey))
    fresh.encryptionKey = encodePEM('PUBLIC KEY', new Uint8Array(await crypto.subtle.exportKey('spki', rsa.publicKey)))
  }
  return fresh
}

// keyFile is what the browser offers to download: the certificate in the
// clear, then each private key encrypted.
export async function keyFile(f: Fresh, passphrase: string): Promise<string> {
  let out = f.certificate + encodePEM('ENCRYPTED PRIVATE KEY', await encryptKey(f.pkcs8, passphrase))
  if (f.encPkcs8) out += f.encryptionKey! + encodePEM('ENCRYPTED PRIVATE KEY', await encryptKey(f.encPkcs8, passphrase))
  return out
}

// openKeyFile reads what keyFile or openssl made: a certificate and its key,
// perhaps an encryption key. Throws WrongPassphrase.
export async function openKeyFile(pem: string, passphrase: string): Promise<Fresh> {
  const blocks = decodePEM(pem)
  if (blocks.some(b => b.type === 'EC PRIVATE KEY')) {
    throw new Error(`Unsupported key format: SEC 1. Add the certificate to the output of: ${convertKey()}`)
  }
  const cert = blocks.find(b => b.type === 'CERTIFICATE')
  if (!cert) throw new Error('The file has no certificate. Add the member’s certificate to the file.')
  const fresh: Fresh = {
    memberId: await memberID(cert.bytes),
    certificate: encodePEM('CERTIFICATE', cert.bytes),
    pkcs8: new Uint8Array(),
  }
  for (const b of blocks) {
    if (b.type === 'PUBLIC KEY') fresh.encryptionKey = encodePEM(b.type, b.bytes)
    if (b.type !== 'ENCRYPTED PRIVATE KEY' && b.type !== 'PRIVATE KEY') continue
    const pkcs8 = b.type === 'PRIVATE KEY' ? b.bytes : await decryptKey(b.bytes, passphrase)
    if (await importEC(pkcs8)) fresh.pkcs8 = pkcs8
    else fresh.encPkcs8 = pkcs8
  }
  if (!fresh.pkcs8.length) throw new Error('The file has no signing key. A member’s key is on P-256, P-384 or P-521.')
  const signer = (await importEC(fresh.pkcs8))!
  const cose = await import('./cose') // not with the first page, which signs nothing
  const trial = await cose.sign(signer, fresh.memberId, { kind: 'ack', createdAt: 0, payload: utf8('trial') })
  await cose.verify(trial, parsePEMCertificate(fresh.certificate)).catch(() => {
    throw new Error('The key does not match the certificate in the file. Check that both belong to the same member.')
  })
  return fresh
}

async function importEC(pkcs8: Bytes): Promise<CryptoKey | undefined> {
  for (const namedCurve of ['P-384', 'P-256', 'P-521']) {
    try {
      return await crypto.subtle.importKey('pkcs8', pkcs8, { name: 'ECDSA', namedCurve }, false, ['sign'])
    } catch {
      /* another curve, or RSA */
    }
  }
  return undefined
}

// PrivateKeys sign and decrypt, and cannot be exported.
export interface PrivateKeys {
  signer: CryptoKey
  decrypter?: CryptoKey
}

// Held is a key as this browser stores it. It has one of lock, keyOf and signer. The last is for users, and for members
// whose key a release up to 0.3.0 has stored. To use any of them, call privateKeys.
export interface Held extends Partial<PrivateKeys> {
  memberId: string
  network: string
  label: string
  certificate: string
  encryptionKey?: string
  lock?: Lock
  keyOf?: string // of a user who has a locked member's key: the member's ID
  exported: boolean
  madeAt: number
  usedAt?: number
  renews?: string // of a user: the fingerprint of its earlier certificate
}

export const canDecrypt = (key: Held): boolean => !!(key.decrypter ?? key.lock?.passphrase.decryption)

// decrypts reports whether a public encryption key belongs to this private one.
export async function decrypts(decrypter: CryptoKey, publicKey: string): Promise<boolean> {
  try {
    const candidate = await crypto.subtle.importKey('spki', decodeOne(publicKey, 'PUBLIC KEY'), OAEP, false, [
      'encrypt',
    ])
    await crypto.subtle.decrypt(OAEP, decrypter, await crypto.subtle.encrypt(OAEP, candidate, utf8('trial')))
    return true
  } catch {
    return false
  }
}

// publicPart returns the public encryption key. It computes it if it can, since a file can lack it or have a wrong one.
export async function publicPart(f: Fresh): Promise<string | undefined> {
  if (!f.encPkcs8) return f.encryptionKey
  const whole = await crypto.subtle.importKey('pkcs8', f.encPkcs8, OAEP, true, ['decrypt'])
  if (f.encryptionKey) {
    if (await decrypts(whole, f.encryptionKey)) return f.encryptionKey
    throw new Error(
      'The public and the private encryption key do not match. Check that both belong to the same member.',
    )
  }
  const { kty, n, e } = await crypto.subtle.exportKey('jwk', whole)
  const part = await crypto.subtle.importKey('jwk', { kty, n, e }, OAEP, true, ['encrypt'])
  return encodePEM('PUBLIC KEY', new Uint8Array(await crypto.subtle.exportKey('spki', part)))
}

// refuseLossOfKey throws if an import would replace a member's encryption key. The browser may have its only
// copy, and the member's recovery share would be lost with it.
export async function refuseLossOfKey(present: Held, imported: Fresh): Promise<void> {
  if (!canDecrypt(present)) return
  const offered = imported.encPkcs8 && (await publicPart(imported))
  // A key without a lock can lack its public part, so only a trial shows which key it is.
  const same =
    offered && (present.decrypter ? await decrypts(present.decrypter, offered) : offered === present.encryptionKey)
  if (same) return
  throw new Error(
    `This browser already has this member’s key, as “${present.label}”, with an encryption key that the file lacks. To replace it, forget that key first.`,
  )
}

export async function importKeys({ pkcs8, encPkcs8 }: Secrets): Promise<PrivateKeys> {
  const signer = await importEC(pkcs8)
  if (!signer) throw new Error('Unsupported key. Use a key on P-256, P-384 or P-521.')
  return { signer, decrypter: encPkcs8 && (await crypto.subtle.importKey('pkcs8', encPkcs8, OAEP, false, ['decrypt'])) }
}

// hold returns a key without a lock, for a user of an application. Members' keys go through keepLocked.
export async function hold(f: Fresh, network: string, label: string, exported: boolean): Promise<Held & PrivateKeys> {
  const keys = await importKeys(f)
  wipe(f)
  const { memberId, certificate, encryptionKey } = f
  return { memberId, network, label, certificate, encryptionKey, ...keys, exported, madeAt: Date.now() }
}

export async function decryptShare(key: CryptoKey, sealed: Bytes): Promise<Bytes> {
  const label = new TextEncoder().encode('synod:bound-recovery-share') // see docs/reference/formats/shares.md
  const bound = () => crypto.subtle.decrypt({ name: 'RSA-OAEP', label }, key, sealed)
  return new Uint8Array(await crypto.subtle.decrypt({ name: 'RSA-OAEP' }, key, sealed).catch(bound))
}

// signedBy returns the complete message for a signature made elsewhere. It throws if the
// signature is not by this certificate over u.
export async function signedBy(u: Unsigned, signature: Bytes, certificate: string): Promise<Bytes> {
  const cert = parsePEMCertificate(certificate)
  const message = u.assemble(signature)
  const cose = await import('./cose')
  await cose.verify(message, cert)
  return message
}

// readSignature accepts the output of tokens: base64, base64url, hex or raw bytes. The result
// is r‖s or DER; assemble accepts both.
export function readSignature(b: Bytes): Bytes {
  let s: string
  try {
    s = text(b).trim()
  } catch {
    return b
  }
  const clean = s.replace(/[\s:]/g, '')
  const from = (f: () => Bytes) => {
    try {
      return f()
    } catch {
      return b
    }
  }
  if (/^[0-9a-fA-F]+$/.test(clean)) return from(() => Uint8Array.from(clean.match(/../g) ?? [], h => parseInt(h, 16)))
  if (/^[A-Za-z0-9+/_=-]+$/.test(clean))
    return from(() =>
      Uint8Array.from(atob(clean.replace(/-/g, '+').replace(/_/g, '/').replace(/=+$/, '')), c => c.charCodeAt(0)),
    )
  return b
}
