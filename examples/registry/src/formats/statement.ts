// A signed statement (SCITT architecture, "Signed Statements"): what it must contain, and its limits.
import { asBytes, asList, asMap, Malformed } from './cbor'
import { claim, label, readSign1, type Sign1 } from './cose'

export const STATEMENT_LIMITS = {
  statementBytes: 512 * 1024,
  headerBytes: 16 * 1024,
  certificates: 8,
  issuerCharacters: 1024,
  subjectCharacters: 512,
  contentTypeCharacters: 128,
}

export interface Statement extends Sign1 {
  payload: Uint8Array
  issuer: string
  subject: string
  /** Empty if the statement has none. */
  contentType: string
  /** Certificates as DER, the signer's first. */
  chain: Uint8Array[]
}

const UNDERSTOOD: unknown[] = [label.alg, label.contentType, label.claims, label.x5chain]

export function readStatement(bytes: Uint8Array): Statement {
  const message = readSign1(bytes, 'The statement')
  const { header, headerBytes, payload } = message
  if (headerBytes.length > STATEMENT_LIMITS.headerBytes) {
    throw new Malformed(
      `The protected header has ${headerBytes.length} bytes; the maximum is ${STATEMENT_LIMITS.headerBytes}.`,
    )
  }
  if (payload === null) throw new Malformed('The payload is detached. Include it, or sign its hash as the payload.')
  if (header.has(label.crit) && !asList(header.get(label.crit), 'crit (2)').every(l => UNDERSTOOD.includes(l))) {
    throw new Malformed(
      `crit (2) names a parameter that this register does not know. It knows ${UNDERSTOOD.join(', ')}.`,
    )
  }
  if (!header.has(label.claims)) {
    throw new Malformed('The protected header has no CWT claims (15). With "scitt sign", add --uses-cwt.')
  }
  const claims = asMap(header.get(label.claims), 'The CWT claims (15)')
  const type = header.get(label.contentType) // a text, or the number of a CoAP content format
  return {
    ...message,
    payload,
    issuer: line(claims.get(claim.issuer), 'The issuer (CWT claim 1, --issuer)', STATEMENT_LIMITS.issuerCharacters),
    subject: line(claims.get(claim.subject), 'The subject (CWT claim 2, --feed)', STATEMENT_LIMITS.subjectCharacters),
    contentType:
      type === undefined
        ? ''
        : line(
            typeof type === 'number' ? `${type}` : type,
            'The content type (3)',
            STATEMENT_LIMITS.contentTypeCharacters,
          ),
    chain: chainOf(header.get(label.x5chain)),
  }
}

// Control characters, line separators, and characters that reverse the direction of text.
const MISLEADING = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/u

/** A text that people will read in lists and terminals. */
function line(value: unknown, what: string, most: number): string {
  if (typeof value !== 'string' || value === '') throw new Malformed(`${what} is missing, or is not a text.`)
  if (value.length > most) throw new Malformed(`${what} has ${value.length} characters; the maximum is ${most}.`)
  if (MISLEADING.test(value)) throw new Malformed(`${what} has a control character. Remove it.`)
  return value
}

function chainOf(value: unknown): Uint8Array[] {
  if (value === undefined) return []
  const chain = Array.isArray(value) ? value : [value]
  if (chain.length > STATEMENT_LIMITS.certificates) {
    throw new Malformed(
      `x5chain (33) has ${chain.length} certificates; the maximum is ${STATEMENT_LIMITS.certificates}.`,
    )
  }
  return chain.map(der => asBytes(der, 'A certificate in x5chain (33)'))
}
