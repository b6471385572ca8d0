// crypto.subtle. ccf.crypto does the work for key pairs, and lib/symmetric.ts the rest.
import './random'
import './text'
import { type Bytes, copyOf } from './lib/bytes'
import { install } from './lib/install'
import {
  CryptoKey,
  exportKey,
  fail,
  failsAs,
  families,
  importKey,
  makeKey,
  materialOf,
  type Parameters,
  usagesOf,
  use,
} from './lib/keys'
import { symmetric } from './lib/symmetric'

type Algorithm = string | { name: string; hash?: Algorithm }

// Each hash has the length of its block in bits, which is that of a new key for HMAC.
const hashes: Record<string, number> = { 'SHA-1': 512, 'SHA-256': 512, 'SHA-384': 1024, 'SHA-512': 1024 }

function nameIn(known: object, algorithm: Algorithm): string {
  const given = String(typeof algorithm === 'string' ? algorithm : algorithm.name)
  const names = Object.keys(known)
  return (
    names.find(name => name.toUpperCase() === given.toUpperCase()) ??
    fail(
      'NotSupportedError',
      `crypto.subtle has no ${given} on a node, only ${names.join(', ')}: use a package such as @noble/curves`,
    )
  )
}

function parametersOf(algorithm: Algorithm): Parameters {
  const { hash, ...rest } = typeof algorithm === 'string' ? { hash: undefined } : algorithm
  return { ...rest, name: nameIn(families, algorithm), hash: hash && nameIn(hashes, hash) }
}

const hashOf = (name: string | undefined): string => nameIn(hashes, String(name))

function signing(p: Parameters, key: CryptoKey): SigningAlgorithm {
  const hash = key.algorithm.hash?.name ?? p.hash
  if (p.name === 'Ed25519') return { name: 'EdDSA' }
  if (hash === 'SHA-1') fail('NotSupportedError', `${p.name} needs SHA-256, SHA-384 or SHA-512 on a node`)
  if (p.name === 'RSA-PSS' && p.saltLength === undefined) throw new TypeError('RSA-PSS needs a saltLength')
  return { name: p.name, hash, saltLength: p.saltLength as number | undefined }
}

// crypt encrypts or decrypts. usage is what the key must be for.
function crypt(
  direction: 'encrypt' | 'decrypt',
  usage: string,
  algorithm: Algorithm,
  key: CryptoKey,
  data: unknown,
): ArrayBuffer {
  const p = parametersOf(algorithm)
  const [material, bytes] = [use(key, p, usage), copyOf(data)]
  return failsAs('OperationError', () => {
    if (typeof material === 'string') {
      if (key.algorithm.hash?.name !== 'SHA-256') fail('NotSupportedError', 'RSA-OAEP needs SHA-256 on a node')
      const run = direction === 'encrypt' ? ccf.crypto.wrapKey : ccf.crypto.unwrapKey
      return run(bytes.buffer, ccf.strToBuf(material), {
        name: p.name,
        label: p.label ? copyOf(p.label).buffer : undefined,
      })
    }
    if ((p.tagLength ?? 128) !== 128) fail('NotSupportedError', 'AES-GCM needs a tagLength of 128 on a node')
    const none = new ArrayBuffer(0)
    const iv = p.name === 'AES-KW' ? none : copyOf(p.iv).buffer
    const additionalData = p.name === 'AES-GCM' && p.additionalData ? copyOf(p.additionalData).buffer : none
    return symmetric()[direction](p.name, material.buffer, iv, additionalData, bytes.buffer)
  })
}

// agree returns the first bits of the secret that two keys share, or all if bits is absent.
function agree(p: Parameters, own: string, bits?: number | null): ArrayBuffer {
  const other = p.public as CryptoKey
  const material = materialOf(other) as string
  const curve = (other.algorithm as { namedCurve?: string }).namedCurve
  if (other.type !== 'public' || other.algorithm.name !== p.name || curve !== ccf.crypto.pemToJwk(own).crv) {
    fail('InvalidAccessError', 'public must be a public key for ECDH, on the curve of the private key')
  }
  const node = ccf.keyAgreement ?? fail('NotSupportedError', 'ECDH needs a node of Synod 0.7.0 or later')
  const secret = failsAs('OperationError', () => node.ecdh(own, material))
  const length = bits ?? 8 * secret.byteLength
  if (!Number.isInteger(length / 8) || length < 0 || length > 8 * secret.byteLength) {
    fail('OperationError', `the length ${bits} is no multiple of 8 up to ${8 * secret.byteLength}`)
  }
  return secret.slice(0, length / 8)
}

function derive(usage: string, algorithm: Algorithm, key: CryptoKey, bits: number): ArrayBuffer {
  const p = parametersOf(algorithm)
  if (p.name === 'ECDH') return agree(p, use(key, p, usage) as string, bits)
  const [secret, salt, hash] = [use(key, p, usage) as Bytes, copyOf(p.salt), hashOf(p.hash)]
  if (!Number.isInteger(bits / 8) || bits === null) fail('OperationError', `the length ${bits} is no multiple of 8`)
  return failsAs('OperationError', () => {
    if (p.name === 'HKDF') return symmetric().hkdf(hash, secret.buffer, salt.buffer, copyOf(p.info).buffer, bits / 8)
    return symmetric().pbkdf2(hash, secret.buffer, salt.buffer, p.iterations as number, bits / 8)
  })
}

// bitsOf returns the length of a new secret key.
function bitsOf(p: Parameters): number {
  const bits = (p.length as number | undefined) ?? (p.name === 'HMAC' ? hashes[hashOf(p.hash)] : 0)
  return bits > 0 && bits % 8 === 0
    ? bits
    : fail('OperationError', `a new key for ${p.name} cannot have the length ${p.length}`)
}

function generatePair(p: Parameters): PemPair {
  if (p.name === 'Ed25519') return ccf.crypto.generateEddsaKeyPair('curve25519')
  if (families[p.name].kty !== 'EC') {
    return ccf.crypto.generateRsaKeyPair(
      p.modulusLength as number,
      copyOf(p.publicExponent).reduce((n, b) => 256 * n + b, 0),
    )
  }
  const curve = { 'P-256': 'secp256r1', 'P-384': 'secp384r1', 'P-521': 'secp521r1' }[p.namedCurve as string]
  return ccf.crypto.generateEcdsaKeyPair(
    curve ?? fail('NotSupportedError', `a node makes keys on P-256, P-384 and P-521, not ${p.namedCurve}`),
  )
}

const subtle = {
  async digest(algorithm: Algorithm, data: unknown): Promise<ArrayBuffer> {
    return symmetric().digest(nameIn(hashes, algorithm), copyOf(data).buffer)
  },

  async sign(algorithm: Algorithm, key: CryptoKey, data: unknown): Promise<ArrayBuffer> {
    const p = parametersOf(algorithm)
    const [material, bytes] = [use(key, p, 'sign'), copyOf(data)]
    if (typeof material !== 'string') {
      return symmetric().hmac(hashOf(key.algorithm.hash?.name), material.buffer, bytes.buffer)
    }
    const how = signing(p, key)
    return failsAs('OperationError', () => ccf.crypto.sign(how, material, bytes.buffer))
  },

  async verify(algorithm: Algorithm, key: CryptoKey, signature: unknown, data: unknown): Promise<boolean> {
    const p = parametersOf(algorithm)
    const [material, claimed, bytes] = [use(key, p, 'verify'), copyOf(signature), copyOf(data)]
    if (typeof material !== 'string') {
      return symmetric().verifyHmac(hashOf(key.algorithm.hash?.name), material.buffer, bytes.buffer, claimed.buffer)
    }
    // ccf.crypto would accept r and s with leading zeros.
    const { namedCurve } = key.algorithm as { namedCurve?: string }
    if (namedCurve && claimed.length !== 2 * Math.ceil(Number(namedCurve.slice(2)) / 8)) return false
    const how = signing(p, key)
    return failsAs('OperationError', () => ccf.crypto.verifySignature(how, material, claimed.buffer, bytes.buffer))
  },

  encrypt: async (algorithm: Algorithm, key: CryptoKey, data: unknown) =>
    crypt('encrypt', 'encrypt', algorithm, key, data),
  decrypt: async (algorithm: Algorithm, key: CryptoKey, data: unknown) =>
    crypt('decrypt', 'decrypt', algorithm, key, data),
  deriveBits: async (algorithm: Algorithm, key: CryptoKey, bits: number) => derive('deriveBits', algorithm, key, bits),
  exportKey: async (format: string, key: CryptoKey) => exportKey(format, key),

  importKey: async (format: string, data: unknown, algorithm: Algorithm, extractable: boolean, usages: string[]) =>
    importKey(format, data, parametersOf(algorithm), extractable, usages),

  async deriveKey(algorithm: Algorithm, key: CryptoKey, wanted: Algorithm, extractable: boolean, usages: string[]) {
    const p = parametersOf(wanted)
    // A key from which others are derived has no length of its own. It gets the whole secret of ECDH.
    if (key.algorithm.name === 'ECDH' && ['HKDF', 'PBKDF2'].includes(p.name)) {
      const how = parametersOf(algorithm)
      return importKey('raw', agree(how, use(key, how, 'deriveKey') as string), p, extractable, usages)
    }
    return importKey('raw', derive('deriveKey', algorithm, key, bitsOf(p)), p, extractable, usages)
  },

  async generateKey(algorithm: Algorithm, extractable: boolean, usages: string[]) {
    const p = parametersOf(algorithm)
    if (families[p.name].kty === 'oct') {
      return makeKey(p, 'secret', crypto.getRandomValues(new Uint8Array(bitsOf(p) / 8)), extractable, usages)
    }
    const pair = failsAs('OperationError', () => generatePair(p))
    return {
      publicKey: makeKey(p, 'public', pair.publicKey, true, usagesOf('public', usages)),
      privateKey: makeKey(p, 'private', pair.privateKey, extractable, usagesOf('private', usages)),
    }
  },

  async wrapKey(format: string, key: CryptoKey, wrapping: CryptoKey, algorithm: Algorithm): Promise<ArrayBuffer> {
    const exported = exportKey(format, key)
    const data = format === 'jwk' ? new TextEncoder().encode(JSON.stringify(exported)) : exported
    return crypt('encrypt', 'wrapKey', algorithm, wrapping, data)
  },

  async unwrapKey(
    format: string,
    data: unknown,
    wrapping: CryptoKey,
    algorithm: Algorithm,
    wanted: Algorithm,
    extractable: boolean,
    usages: string[],
  ) {
    const plain = crypt('decrypt', 'unwrapKey', algorithm, wrapping, data)
    const key: unknown =
      format === 'jwk' ? failsAs('DataError', () => JSON.parse(new TextDecoder().decode(plain))) : plain
    return importKey(format, key, parametersOf(wanted), extractable, usages)
  },
}

if (!crypto.subtle) Object.assign(crypto, { subtle })
install({ CryptoKey })
