// CryptoKey, and the formats in which keys come and go.
import { fromBase64, fromBase64url, toBase64, toBase64url } from '@exodus/bytes/base64.js'
import { type Bytes, concat, copyOf } from './bytes'

// Parameters are an algorithm's, with its name and that of its hash in their usual spelling.
export interface Parameters {
  name: string
  hash?: string
  [other: string]: unknown
}

// An asymmetric key is kept in PEM, as ccf.crypto wants it.
type Material = Bytes | string

export const fail = (name: string, message: string): never => {
  throw new DOMException(message, name)
}

// failsAs gives the errors of ccf.crypto and of libraries the name that callers expect.
export function failsAs<T>(name: string, run: () => T): T {
  try {
    return run()
  } catch (e) {
    throw e instanceof DOMException ? e : new DOMException((e as Error).message, name)
  }
}

const signs = ['sign', 'verify']
const wraps = ['wrapKey', 'unwrapKey']
const encrypts = ['encrypt', 'decrypt', ...wraps]
const derives = ['deriveBits', 'deriveKey']
const ofPublicKeys = ['verify', 'encrypt', 'wrapKey']

// families has each algorithm's usages, its key type as a JWK names it, and whether its keys name a hash.
export const families: Record<string, { usages: string[]; kty: string; hashed?: boolean }> = {
  HMAC: { usages: signs, kty: 'oct', hashed: true },
  'AES-GCM': { usages: encrypts, kty: 'oct' },
  'AES-CBC': { usages: encrypts, kty: 'oct' },
  'AES-KW': { usages: wraps, kty: 'oct' },
  HKDF: { usages: derives, kty: 'oct' },
  PBKDF2: { usages: derives, kty: 'oct' },
  ECDH: { usages: derives, kty: 'EC' },
  ECDSA: { usages: signs, kty: 'EC' },
  Ed25519: { usages: signs, kty: 'OKP' },
  'RSASSA-PKCS1-v1_5': { usages: signs, kty: 'RSA', hashed: true },
  'RSA-PSS': { usages: signs, kty: 'RSA', hashed: true },
  'RSA-OAEP': { usages: encrypts, kty: 'RSA', hashed: true },
}

const materials = new WeakMap<CryptoKey, Material>()

export class CryptoKey {
  constructor(
    readonly type: KeyType,
    readonly extractable: boolean,
    readonly algorithm: { name: string; hash?: { name: string } },
    readonly usages: string[],
  ) {
    Object.freeze(this)
  }

  get [Symbol.toStringTag](): string {
    return 'CryptoKey'
  }
}

export function materialOf(key: CryptoKey): Material {
  const material = materials.get(key)
  if (material === undefined) throw new TypeError('expected a CryptoKey')
  return material
}

// use returns the material of a key, if the key is for this algorithm and usage.
export function use(key: CryptoKey, p: Parameters, usage: string): Material {
  const material = materialOf(key)
  if (key.algorithm.name !== p.name || !key.usages.includes(usage)) {
    fail('InvalidAccessError', `the key is for ${key.algorithm.name} (${key.usages}), not for ${p.name} (${usage})`)
  }
  return material
}

// The functions of ccf.crypto that convert a key have these beginnings: private, public.
const converters: Record<string, [string, string]> = {
  EC: ['', 'pub'],
  RSA: ['rsa', 'pubRsa'],
  OKP: ['eddsa', 'pubEddsa'],
}

function toJwk(kty: string, type: KeyType, pem: string): JsonWebKey {
  const prefix = converters[kty][type === 'public' ? 1 : 0]
  return ccf.crypto[prefix ? (`${prefix}PemToJwk` as const) : 'pemToJwk'](pem)
}

function toPem(type: KeyType, jwk: JsonWebKey): string {
  const prefix = converters[jwk.kty as string][type === 'public' ? 1 : 0]
  return ccf.crypto[prefix ? (`${prefix}JwkToPem` as const) : 'jwkToPem'](jwk)
}

// describe returns the algorithm of a key, and refuses material that does not fit it.
function describe(p: Parameters, type: KeyType, material: Material): CryptoKey['algorithm'] {
  const { kty, hashed } = families[p.name]
  if (hashed && !p.hash) throw new TypeError(`${p.name} needs a hash`)
  const named = { name: p.name, ...(hashed && { hash: { name: p.hash as string } }) }
  if (typeof material !== 'string') {
    const length = 8 * material.length
    if (families[p.name].usages === derives) return named
    if (p.name === 'HMAC' ? length === 0 || (p.length ?? length) !== length : ![128, 192, 256].includes(length)) {
      fail('DataError', `a key of ${length} bits does not fit ${p.name}`)
    }
    return { ...named, ...{ length } }
  }
  const jwk = toJwk(kty, type, material)
  if (kty === 'RSA') {
    const n = fromBase64url(jwk.n as string)
    return {
      ...named,
      ...{ modulusLength: 8 * n.length + 24 - Math.clz32(n[0]), publicExponent: fromBase64url(jwk.e as string) },
    }
  }
  if (jwk.crv !== (kty === 'EC' ? p.namedCurve : p.name)) fail('DataError', `the key has the curve ${jwk.crv}`)
  return kty === 'EC' ? { ...named, ...{ namedCurve: jwk.crv } } : named
}

// usagesOf returns those of the usages that a key of this type can have.
export const usagesOf = (type: KeyType, usages: string[]): string[] =>
  usages.filter(usage => type === 'secret' || ofPublicKeys.includes(usage) === (type === 'public'))

export function makeKey(
  p: Parameters,
  type: KeyType,
  material: Material,
  extractable: boolean,
  usages: string[],
): CryptoKey {
  const possible = usagesOf(type, families[p.name].usages)
  if (usages.some(usage => !possible.includes(usage)) || (!usages.length && type !== 'public')) {
    fail('SyntaxError', `a ${type} key for ${p.name} has the usages ${possible}, not "${usages}"`)
  }
  if (extractable && type === 'secret' && families[p.name].usages === derives)
    fail('SyntaxError', `a key for ${p.name} cannot be extractable`)
  const key = new CryptoKey(type, Boolean(extractable), describe(p, type, material), [...new Set(usages)])
  materials.set(key, material)
  return key
}

// algOf returns the name that a JWK has for the key's algorithm (RFC 7518), if it has one.
function algOf({ algorithm }: CryptoKey): string | undefined {
  const bits = algorithm.hash?.name.slice(4)
  const { length } = algorithm as { length?: number }
  if (algorithm.name.startsWith('AES')) return `A${length}${algorithm.name.slice(4)}`
  if (algorithm.name === 'RSA-OAEP') return bits === '1' ? 'RSA-OAEP' : `RSA-OAEP-${bits}`
  const prefix = { HMAC: 'HS', 'RSASSA-PKCS1-v1_5': 'RS', 'RSA-PSS': 'PS' }[algorithm.name]
  return prefix && prefix + bits
}

function importJwk(p: Parameters, jwk: JsonWebKey, extractable: boolean, usages: string[]): CryptoKey {
  const { kty } = families[p.name]
  if (jwk.kty !== kty) fail('DataError', `${p.name} needs the key type ${kty}, not ${jwk.kty}`)
  if (jwk.ext === false && extractable) fail('DataError', 'the JWK is not extractable')
  const use = families[p.name].usages === signs ? 'sig' : 'enc'
  if (usages.some(usage => (jwk.use ?? use) !== use || jwk.key_ops?.includes(usage) === false)) {
    fail('DataError', `the JWK is not for ${usages}`)
  }
  const type = kty === 'oct' ? 'secret' : jwk.d === undefined ? 'public' : 'private'
  const key = makeKey(
    p,
    type,
    type === 'secret' ? copyOf(fromBase64url(jwk.k as string)) : toPem(type, jwk),
    extractable,
    usages,
  )
  if (jwk.alg !== undefined && jwk.alg !== (algOf(key) ?? jwk.alg))
    fail('DataError', `the JWK is for ${jwk.alg}, not ${algOf(key)}`)
  return key
}

// pointOf returns the JWK of a public key in the format raw.
function pointOf(p: Parameters, raw: Bytes): JsonWebKey {
  if (p.name === 'Ed25519') return { kty: 'OKP', crv: p.name, x: toBase64url(raw) }
  if (raw[0] !== 4) fail('NotSupportedError', 'the point must be uncompressed')
  const half = (raw.length + 1) / 2
  return {
    kty: 'EC',
    crv: p.namedCurve as string,
    x: toBase64url(raw.subarray(1, half)),
    y: toBase64url(raw.subarray(half)),
  }
}

export function importKey(
  format: string,
  data: unknown,
  p: Parameters,
  extractable: boolean,
  usages: string[],
): CryptoKey {
  const { kty, hashed } = families[p.name]
  if (hashed && !p.hash) throw new TypeError(`${p.name} needs a hash`)
  if (format === 'jwk') return failsAs('DataError', () => importJwk(p, data as JsonWebKey, extractable, usages))
  const bytes = copyOf(data)
  return failsAs('DataError', () => {
    if (format === 'raw' && kty === 'oct') return makeKey(p, 'secret', bytes, extractable, usages)
    if (format === 'raw' && kty !== 'RSA') return importJwk(p, pointOf(p, bytes), extractable, usages)
    const type = ({ spki: 'public', pkcs8: 'private' } as Record<string, KeyType>)[format]
    if (!type || kty === 'oct') fail('NotSupportedError', `${p.name} has no keys in the format ${format}`)
    const label = `${type.toUpperCase()} KEY-----\n`
    const pem = `-----BEGIN ${label}${toBase64(bytes).replace(/.{1,64}/g, '$&\n')}-----END ${label}`
    return makeKey(p, type, pem, extractable, usages)
  })
}

export function exportKey(format: string, key: CryptoKey): ArrayBuffer | JsonWebKey {
  const material = materialOf(key)
  if (!key.extractable) fail('InvalidAccessError', 'the key is not extractable')
  const { kty } = families[key.algorithm.name]
  const jwk = typeof material === 'string' ? toJwk(kty, key.type, material) : { kty, k: toBase64url(material) }
  const alg = algOf(key)
  if (format === 'jwk') return { key_ops: [...key.usages], ext: true, ...jwk, ...(alg && { alg }) }
  if (typeof material !== 'string') {
    if (format === 'raw') return material.slice().buffer
  } else if (format === (key.type === 'public' ? 'spki' : 'pkcs8')) {
    return copyOf(fromBase64(material.replace(/-----[^-]+-----|\s/g, ''))).buffer
  } else if (format === 'raw' && key.type === 'public' && kty !== 'RSA') {
    const x = fromBase64url(jwk.x as string)
    return concat(jwk.y ? [Uint8Array.of(4), x, fromBase64url(jwk.y)] : [x]).buffer
  }
  return fail('NotSupportedError', `a ${key.type} key for ${key.algorithm.name} has no format ${format}`)
}
