// Encrypted key files: PKCS #8 with PBES2, PBKDF2 over HMAC-SHA-256 and
// AES-256-CBC (RFC 8018), which `openssl pkey` reads.
import { convertKey } from '../commands'
import { content, items, oidOf, parse, tag, tagOf } from '../../../clients/typescript/src/der'
import { integer, nul, octets, oid, seq } from './der'
import { utf8, type Bytes } from './bytes'

export const ROUNDS = 600_000

async function derive(passphrase: string, salt: Bytes, rounds: number): Promise<CryptoKey> {
  const base = await crypto.subtle.importKey('raw', utf8(passphrase), 'PBKDF2', false, ['deriveKey'])
  return crypto.subtle.deriveKey(
    { name: 'PBKDF2', hash: 'SHA-256', salt, iterations: rounds },
    base,
    { name: 'AES-CBC', length: 256 },
    false,
    ['encrypt', 'decrypt'],
  )
}

export async function encryptKey(pkcs8: Bytes, passphrase: string, rounds = ROUNDS): Promise<Bytes> {
  const salt = crypto.getRandomValues(new Uint8Array(16))
  const iv = crypto.getRandomValues(new Uint8Array(16))
  const sealed = await crypto.subtle.encrypt({ name: 'AES-CBC', iv }, await derive(passphrase, salt, rounds), pkcs8)
  return seq(
    seq(
      oid('1.2.840.113549.1.5.13'),
      seq(
        seq(oid('1.2.840.113549.1.5.12'), seq(octets(salt), integer(rounds), seq(oid('1.2.840.113549.2.9'), nul()))),
        seq(oid('2.16.840.1.101.3.4.1.42'), octets(iv)),
      ),
    ),
    octets(new Uint8Array(sealed)),
  )
}

// WrongPassphrase has its own type: other errors mean that the format is not supported.
export class WrongPassphrase extends Error {
  constructor() {
    super('Wrong passphrase.')
  }
}

// inAnyForm tries a passphrase as it was typed, and in both forms of Unicode. One system writes ä as one character, and
// another as a and two dots. A key is encrypted with what was typed, so that OpenSSL opens it with the same bytes.
export async function inAnyForm<T>(passphrase: string, open: (form: string) => Promise<T>): Promise<T> {
  for (const form of new Set([passphrase, passphrase.normalize('NFC'), passphrase.normalize('NFD')])) {
    try {
      return await open(form)
    } catch {
      // The formats cannot tell a wrong passphrase from other causes.
    }
  }
  throw new WrongPassphrase()
}

const unsupported = () =>
  new Error(
    `Unsupported encryption: expected PBES2 with PBKDF2, HMAC-SHA-256 and AES-256-CBC. Add the certificate to the output of: ${convertKey()}`,
  )

const ROUNDS_MAX = 10_000_000

export async function decryptKey(der: Bytes, passphrase: string): Promise<Bytes> {
  const [scheme, data] = items(parse(der))
  const [kind, params] = items(scheme)
  if (oidOf(kind) !== '1.2.840.113549.1.5.13') throw unsupported()
  const [kdf, cipher] = items(params)
  const [kdfKind, kdfParams] = items(kdf)
  const [cipherKind, iv] = items(cipher)
  if (oidOf(kdfKind) !== '1.2.840.113549.1.5.12' || oidOf(cipherKind) !== '2.16.840.1.101.3.4.1.42') {
    throw unsupported()
  }
  const [salt, rounds, ...more] = items(kdfParams)
  const prf = more.find(p => tagOf(p) === tag.sequence) // absent: HMAC-SHA-1 (RFC 8018, A.2)
  if (!prf || oidOf(items(prf)[0]) !== '1.2.840.113549.2.9') throw unsupported()
  const count = content(rounds, tag.integer).reduce((n, b) => n * 256 + b, 0)
  if (count > ROUNDS_MAX)
    throw new Error(`Too many PBKDF2 rounds in the key file: ${count}. The limit is ${ROUNDS_MAX}.`)
  return inAnyForm(passphrase, async form => {
    const key = await derive(form, content(salt, tag.octets), count)
    const plain = new Uint8Array(
      await crypto.subtle.decrypt({ name: 'AES-CBC', iv: content(iv, tag.octets) }, key, content(data, tag.octets)),
    )
    items(parse(plain)) // a wrong passphrase can give valid padding by chance
    return plain
  })
}
