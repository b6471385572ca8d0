// Passkeys as locks, with WebAuthn's PRF extension (Level 3, section 10.1.4). No server takes part, and no assertion
// is trusted: the authenticator computes the secret that decrypts the keys, and only for a verified user.
import { base64, equal, unbase64, utf8, type Bytes } from './bytes'
import { decrypt, deriveKey, encrypt, random, type PasskeyCopy, type Secrets } from './lock'

const FLAGS_AT = 32 // in the authenticator data (section 6.1)
const USER_VERIFIED = 0x04
const SECRET_SIZE = 32
const ALGORITHMS = [-8, -7, -257] // EdDSA, ES256, RS256

const NO_PRF =
  'This passkey or this browser lacks the PRF extension of WebAuthn, so it cannot encrypt a key. Use the passphrase, or another passkey.'

// whyNoPasskeys returns the reason why this page cannot use passkeys at all, or ''.
export function whyNoPasskeys(): string {
  if (/^[\d.]+$|^\[/.test(location.hostname))
    return `Browsers allow no passkeys on an IP address such as ${location.hostname}.`
  return 'PublicKeyCredential' in globalThis ? '' : 'This browser has no passkeys.'
}

// For privacy, browsers do not say which of the causes it was.
function explain(cause: Error): never {
  if (cause.name === 'InvalidStateError') throw new Error('This device already has a passkey for this key.', { cause })
  const why = /certificate/i.test(cause.message)
    ? 'this browser does not trust the server’s certificate. Install the server’s browser-ca.pem'
    : 'it was cancelled, is not present, or could not verify you by PIN, fingerprint or face. Try again'
  throw new Error(`The passkey was not used: ${why}, or use the passphrase.`, { cause })
}

const descriptorOf = ({ id }: { id: Bytes }): PublicKeyCredentialDescriptor => ({ type: 'public-key', id })
const base64url = (b: Bytes): string => base64(b).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')

// valuesOf reads a result of the PRF. The standard has a buffer. Password managers' extensions pass it through
// JSON, and return an array, an object with the indices as keys, or base64url.
function valuesOf(result: unknown): unknown[] {
  if (ArrayBuffer.isView(result)) return [...new Uint8Array(result.buffer, result.byteOffset, result.byteLength)]
  // An extension's buffer can be of another realm, where instanceof fails.
  if (Object.prototype.toString.call(result) === '[object ArrayBuffer]')
    return [...new Uint8Array(result as ArrayBuffer)]
  if (typeof result === 'string')
    return /^[\w+/-]{43}=?$/.test(result)
      ? [...unbase64(result.replaceAll('-', '+').replaceAll('_', '/').padEnd(44, '='))]
      : []
  return Object.entries(result as object).map(([index, value], i) => (index === String(i) ? value : undefined))
}

const isByte = (v: unknown): v is number => typeof v === 'number' && v === (v & 0xff)

// secretOf refuses what a conversion would silently turn into zeros, and so into a key that anybody can guess.
function secretOf(result: unknown): Bytes {
  if (result === undefined || result === null) throw new Error(NO_PRF)
  const values = valuesOf(result)
  if (values.length !== SECRET_SIZE || !values.every(isByte))
    throw new Error(
      `The passkey was not used: its result is not a secret of ${SECRET_SIZE} bytes. Use the passphrase, or another passkey.`,
    )
  return Uint8Array.from(values)
}

// evaluate asks for any of these passkeys, and returns the one that was used with its encryption key.
async function evaluate<T extends { id: Bytes; salt: Bytes }>(passkeys: T[]): Promise<{ used: T; key: CryptoKey }> {
  const evalByCredential = Object.fromEntries(passkeys.map(p => [base64url(p.id), { first: p.salt }]))
  const publicKey: PublicKeyCredentialRequestOptions = {
    challenge: random(32),
    allowCredentials: passkeys.map(descriptorOf),
    userVerification: 'required',
    extensions: { prf: { evalByCredential } },
  }
  const credential = (await navigator.credentials.get({ publicKey }).catch(explain)) as PublicKeyCredential
  const { authenticatorData } = credential.response as AuthenticatorAssertionResponse
  if (!(new Uint8Array(authenticatorData)[FLAGS_AT]! & USER_VERIFIED))
    throw new Error('The passkey was not used: it has not verified you. Use the passphrase, or another passkey.')
  const used = passkeys.find(p => equal(p.id, new Uint8Array(credential.rawId)))
  if (!used) throw new Error(NO_PRF)
  const secret = secretOf(credential.getClientExtensionResults().prf?.results?.first)
  const info = utf8('synod:key-lock:1 passkey')
  return { used, key: await deriveKey(secret, { name: 'HKDF', hash: 'SHA-256', salt: used.salt, info }) }
}

// lockWithPasskey creates a passkey. The authenticator lists it under the member's label.
export async function lockWithPasskey(
  secrets: Secrets,
  label: string,
  name: string,
  present: PasskeyCopy[],
): Promise<PasskeyCopy> {
  const publicKey: PublicKeyCredentialCreationOptions = {
    rp: { name: 'Synod' },
    // With the member's ID here, a passkey made in a second browser would overwrite that of the first.
    user: { id: random(32), name: label, displayName: label },
    challenge: random(32),
    pubKeyCredParams: ALGORITHMS.map(alg => ({ type: 'public-key', alg })),
    authenticatorSelection: { userVerification: 'required', residentKey: 'preferred' },
    excludeCredentials: present.map(descriptorOf),
    extensions: { prf: {} },
  }
  const credential = (await navigator.credentials.create({ publicKey }).catch(explain)) as PublicKeyCredential
  const { prf } = credential.getClientExtensionResults()
  if (!prf?.enabled && !prf?.results) throw new Error(NO_PRF)
  // Not all authenticators evaluate the PRF at creation. A second request also proves that unlocking will work.
  const { used, key } = await evaluate([{ id: new Uint8Array(credential.rawId), salt: random(32) }])
  return { ...used, name, addedAt: Date.now(), ...(await encrypt(key, secrets)) }
}

export async function openWithPasskey(memberId: string, passkeys: PasskeyCopy[]): Promise<Secrets> {
  const { used, key } = await evaluate(passkeys)
  return decrypt(key, memberId, used).catch(() => {
    throw new Error('This passkey no longer decrypts the key. Use the passphrase, and add the passkey again.')
  })
}
