// Verifies the signature of a statement. Each algorithm accepts only its own type and size of key.
import { ccf, type SigningAlgorithm } from '@microsoft/ccf-app/global'
import { HttpError } from 'kit/app'
import { buffer } from './bytes'
import { label, toBeSigned } from './formats/cose'
import type { Statement } from './formats/statement'

interface Algorithm {
  name: string
  parameters: SigningAlgorithm
  needs: string
  fits(key: string, signature: Uint8Array): boolean
}

const ecdsa = (bits: number, curve: string, signatureBytes: number): Algorithm => ({
  name: `ES${bits}`,
  parameters: { name: 'ECDSA', hash: `SHA-${bits}` } as SigningAlgorithm,
  needs: `a key on ${curve} and a signature of ${signatureBytes} bytes`,
  fits: (key, signature) => ccf.crypto.pubPemToJwk(key).crv === curve && signature.length === signatureBytes,
})

const pss = (bits: number): Algorithm => ({
  name: `PS${bits}`,
  parameters: { name: 'RSA-PSS', hash: `SHA-${bits}`, saltLength: bits / 8 } as SigningAlgorithm,
  needs: 'an RSA key of 2048 bits or more',
  fits: (key, signature) => ccf.crypto.pubRsaPemToJwk(key).kty === 'RSA' && signature.length >= 2048 / 8,
})

const ALGORITHMS = new Map<unknown, Algorithm>([
  [-7, ecdsa(256, 'P-256', 64)],
  [-35, ecdsa(384, 'P-384', 96)],
  [-36, ecdsa(512, 'P-521', 132)],
  [-37, pss(256)],
  [-38, pss(384)],
  [-39, pss(512)],
])

export const ALGORITHM_NAMES = [...ALGORITHMS.values()].map(algorithm => algorithm.name)

const invalid = (message: string) => new HttpError(400, 'InvalidSignature', message)

/** Throws unless `key`, a public key as PEM, has signed the statement. */
export function checkSignature({ header, headerBytes, payload, signature }: Statement, key: string): void {
  const algorithm = ALGORITHMS.get(header.get(label.alg))
  if (!algorithm) throw invalid(`The algorithm (1) must be one of ${ALGORITHM_NAMES.join(', ')}.`)
  if (!fits(algorithm, key, signature)) throw invalid(`${algorithm.name} needs ${algorithm.needs}.`)
  const signed = buffer(toBeSigned(headerBytes, payload))
  if (!ccf.crypto.verifySignature(algorithm.parameters, key, buffer(signature), signed)) {
    throw invalid("The signature is wrong: the statement was changed, or the key is not the issuer's.")
  }
}

function fits(algorithm: Algorithm, key: string, signature: Uint8Array): boolean {
  try {
    return algorithm.fits(key, signature)
  } catch {
    return false // a key of another type
  }
}
