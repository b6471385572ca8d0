// As much of X.509 (RFC 5280) as receipts need. Names and dates are not checked: receipts outlive them.
import { type Bytes, type Content, decodePEM, encodePEM, equal, hex, sha256 } from './bytes.js'
import {
  type AsnType,
  bitsOf,
  content,
  encoded,
  expect,
  items,
  oidOf,
  parse,
  rawSignature,
  tag,
  tagOf,
  timeOf,
} from './der.js'

export interface Curve {
  namedCurve: 'P-256' | 'P-384' | 'P-521'
  hash: string
  /** Bytes of r, and of s. */
  size: number
  /** The COSE algorithms. The first is for signing. */
  algorithms: number[]
}

const curves: Record<string, Curve | undefined> = {
  '1.2.840.10045.3.1.7': { namedCurve: 'P-256', hash: 'SHA-256', size: 32, algorithms: [-7, -9] },
  '1.3.132.0.34': { namedCurve: 'P-384', hash: 'SHA-384', size: 48, algorithms: [-35, -51] },
  '1.3.132.0.35': { namedCurve: 'P-521', hash: 'SHA-512', size: 66, algorithms: [-36, -52] },
}

const hashes: Record<string, string | undefined> = {
  '1.2.840.10045.4.3.2': 'SHA-256',
  '1.2.840.10045.4.3.3': 'SHA-384',
  '1.2.840.10045.4.3.4': 'SHA-512',
}

const oid = { ecKey: '1.2.840.10045.2.1', keyUsage: '2.5.29.15', altNames: '2.5.29.17', constraints: '2.5.29.19' }

export class PublicKey {
  /** Hex SHA-256 of the SubjectPublicKeyInfo. */
  readonly fingerprint: string
  /** Undefined unless the key is for ECDSA on P-256, P-384 or P-521. */
  readonly curve?: Curve
  readonly point: Bytes
  #imported?: Promise<CryptoKey>

  constructor(readonly spki: Bytes) {
    const [algorithm, key] = items(parse(spki))
    const [type, parameters] = items(algorithm)
    this.curve = oidOf(type) === oid.ecKey ? curves[oidOf(parameters)] : undefined
    this.point = bitsOf(key)
    this.fingerprint = hex(sha256(spki))
  }

  /** Checks the signature r‖s. */
  async verifies(signature: Bytes, message: Bytes, hash = this.curve?.hash): Promise<boolean> {
    if (!this.curve || signature.length !== 2 * this.curve.size) return false
    const algorithm = { name: 'ECDSA', namedCurve: this.curve.namedCurve, hash }
    this.#imported ??= crypto.subtle.importKey('spki', this.spki, algorithm, false, ['verify'])
    const key = await this.#imported.catch(() => undefined) // a point that is not on the curve
    return key !== undefined && crypto.subtle.verify(algorithm, key, signature, message)
  }
}

export class Certificate {
  readonly key: PublicKey
  readonly isCA: boolean
  readonly maySign: boolean
  readonly uris: string[]
  readonly #dates: AsnType
  readonly #signed: Bytes
  readonly #signature: Bytes
  readonly #hash?: string

  constructor(readonly der: Bytes) {
    const [signed, algorithm, signature] = items(parse(der))
    const fields = items(signed)
    const hasVersion = tagOf(fields[0]) === tag.version
    const [, innerAlgorithm, , dates, , spki, ...rest] = fields.slice(hasVersion ? 1 : 0)
    this.#hash = hashes[oidOf(items(algorithm)[0])]
    if (!equal(content(algorithm, tag.sequence), content(innerAlgorithm, tag.sequence)))
      throw new Error('two algorithms')
    this.#dates = dates
    this.#signed = encoded(signed)
    this.#signature = bitsOf(signature)
    this.key = new PublicKey(encoded(expect(spki, tag.sequence)))

    const extensions = extensionsOf(rest.find(item => tagOf(item) === tag.extensions))
    const [constraints, usage, names] = [oid.constraints, oid.keyUsage, oid.altNames].map(id => {
      const value = extensions.get(id)
      return value && parse(value)
    })
    const [ca] = constraints ? items(constraints) : []
    this.isCA = tagOf(ca) === tag.boolean && content(ca, tag.boolean)[0] !== 0
    const keyCertSign = 4
    this.maySign = (this.isCA || !hasVersion) && (!usage || (content(usage, tag.bits)[1] & keyCertSign) !== 0)
    const uris = (names ? items(names) : []).filter(name => tagOf(name) === tag.uri)
    this.uris = uris.map(name => new TextDecoder().decode(content(name, tag.uri)))
  }

  /** Reads the first certificate of a PEM file. */
  static fromPEM(pem: Content): Certificate {
    const der = decodePEM('CERTIFICATE', pem)
    if (!der) throw new Error('not a PEM certificate')
    return new Certificate(der)
  }

  get pem(): string {
    return encodePEM('CERTIFICATE', this.der)
  }

  /** The first and the last moment, in milliseconds. */
  get validity(): number[] {
    return items(this.#dates).map(timeOf)
  }

  async isSignedBy(key: PublicKey): Promise<boolean> {
    const signature = key.curve && rawSignature(this.#signature, key.curve.size)
    return !!signature && !!this.#hash && key.verifies(signature, this.#signed, this.#hash)
  }
}

function extensionsOf(field?: AsnType): Map<string, Bytes> {
  const found = new Map<string, Bytes>()
  for (const extension of field ? items(items(field, tag.extensions)[0]) : []) {
    const parts = items(extension)
    if (found.has(oidOf(parts[0]))) throw new Error('repeated extension')
    found.set(oidOf(parts[0]), content(parts.at(-1), tag.octets))
  }
  return found
}

/** Reads a certificate that the caller has given. */
export function certificateOption(name: string, pem: Content | Certificate): Certificate {
  try {
    const certificate = pem instanceof Certificate ? pem : Certificate.fromPEM(pem)
    if (!certificate.key.curve) throw new Error('its key is not for ECDSA on P-256, P-384 or P-521')
    return certificate
  } catch (cause) {
    throw new TypeError(`${name}: ${(cause as Error).message}. Pass the content of the PEM file`, { cause })
  }
}

/** Returns the fingerprint of a service: the hex SHA-256 of its key's SubjectPublicKeyInfo. */
export const fingerprint = (serviceCertificate: Content): string =>
  certificateOption('serviceCertificate', serviceCertificate).key.fingerprint
