// Finds the key with which an issuer signs. Both kinds of identifier are resolved without a network.
import { ccf } from '@microsoft/ccf-app/global'
import { HttpError } from 'kit/app'
import { base64url, pem, sha256, unbase64 } from './bytes'
import { type Certificate, readCertificate } from './certificate'
import type { Statement } from './formats/statement'
import { readUtf8 } from './text'

const notTheIssuer = (message: string) => new HttpError(400, 'InvalidIssuer', message)

/** The public key of the statement's issuer, as PEM. The constitution has checked the identifier's syntax. */
export function keyOf({ issuer, chain }: Pick<Statement, 'issuer' | 'chain'>): string {
  return issuer.startsWith('did:jwk:') ? keyOfJwk(issuer.slice('did:jwk:'.length)) : keyOfChain(issuer, chain)
}

/** did:jwk contains the key itself. */
function keyOfJwk(encoded: string): string {
  try {
    const { kty, crv, x, y, d } = JSON.parse(readUtf8(unbase64(encoded)))
    if (d === undefined) return ccf.crypto.pubJwkToPem({ kty, crv, x, y })
  } catch {
    // The message below covers every cause.
  }
  throw notTheIssuer('The did:jwk of the issuer must contain a public EC key, and no private key.')
}

/** did:x509 names a certificate authority by its fingerprint, and says what the signer's certificate must contain. */
function keyOfChain(issuer: string, chain: Uint8Array[]): string {
  const [authority = '', ...predicates] = issuer.split('::')
  const at = chain.findIndex((der, i) => i > 0 && authority === `did:x509:0:sha256:${base64url(sha256(der))}`)
  if (at < 0) {
    throw notTheIssuer(
      "x5chain (33) lacks the certificate authority of the issuer. Give the signer's certificate first, then its authorities.",
    )
  }
  // The named authority is the only anchor. Anybody can copy it to the end of a chain that it did not sign.
  if (!leadsTo(chain.slice(0, at), chain.slice(at, at + 1))) {
    throw notTheIssuer(
      "The signer's certificate does not lead to the issuer's authority, is not valid now, or has neither an EC nor an RSA key.",
    )
  }
  const signer = readCertificate(chain[0] as Uint8Array)
  if (!signer.maySign) throw notTheIssuer("The key usage of the signer's certificate lacks digitalSignature.")
  const unmet = predicates.find(predicate => !meets(signer, predicate))
  if (unmet !== undefined) throw notTheIssuer(`The signer's certificate does not match ${unmet} in the issuer.`)
  return pem('PUBLIC KEY', signer.publicKey)
}

function leadsTo(chain: Uint8Array[], trusted: Uint8Array[]): boolean {
  const bundle = (list: Uint8Array[]) => list.map(der => pem('CERTIFICATE', der)).join('')
  try {
    return ccf.crypto.isValidX509CertChain(bundle(chain), bundle(trusted))
  } catch {
    return false
  }
}

const ATTRIBUTES: Record<string, string> = {
  CN: '2.5.4.3',
  C: '2.5.4.6',
  L: '2.5.4.7',
  ST: '2.5.4.8',
  STREET: '2.5.4.9',
  O: '2.5.4.10',
  OU: '2.5.4.11',
}

function meets(signer: Certificate, predicate: string): boolean {
  let words: string[]
  try {
    words = predicate.split(':').map(decodeURIComponent)
  } catch {
    return false
  }
  const [name, ...values] = words
  switch (name) {
    case 'subject':
      return values.every((key, i) => {
        if (i % 2 === 1) return true
        const found = signer.subject.filter(([id]) => id === (ATTRIBUTES[key] ?? key))
        return found.length === 1 && found[0]?.[1] === values[i + 1]
      })
    case 'san':
      return signer.names.some(([type, value]) => type === values[0] && value === values[1])
    case 'eku':
      return signer.extendedUsages.some(usage => usage === values[0])
    case 'fulcio-issuer':
      return signer.fulcioIssuer === `https://${values[0]}`
    default:
      return false
  }
}
