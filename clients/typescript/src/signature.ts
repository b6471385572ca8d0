// The service's signature over the root of its ledger, and the endorsements of its earlier keys.
import { type Bytes, type Content, hex } from './bytes.js'
import { asBytes, asDigest, asInt, asMap, asText } from './cbor.js'
import { isSignedBy, label, type Message, parseMessage } from './cose.js'
import { parsing, ReceiptError } from './errors.js'
import { parseTxID, type TxID } from './txid.js'
import { type Certificate, certificateOption, PublicKey } from './x509.js'

const ledgerTree = 2
const mlDsa = [-48, -49, -50]
/** The headers of countersignatures (RFC 8152, RFC 9338) and of receipts (RFC 9942). */
const signatureLabels = [7, 9, 11, 12, 394]
const claim = { issuer: 1, subject: 2, issuedAt: 6 }

export interface Trust {
  /** PEM. Use the current certificate. Its dates are not checked. */
  serviceCertificate?: Content | Certificate
  /** From `parseTrustFile`, in the place of `serviceCertificate`. */
  trustFile?: TrustFile
  /** For what an earlier identity of the service has signed: COSE_Sign1 messages, newest first. */
  endorsements?: Uint8Array[]
}

/** The keys to which a trust file leads. One from before a recovery counts only for what the recovery has kept. */
export class TrustFile {
  constructor(
    readonly present: Certificate,
    readonly earlier: { certificate: Certificate; epoch: Epoch }[],
  ) {}
}

export function keysOf({ serviceCertificate, trustFile }: Trust): TrustFile {
  if (trustFile === undefined) return new TrustFile(certificateOption('serviceCertificate', serviceCertificate!), [])
  if (serviceCertificate !== undefined) throw new TypeError('pass only one of serviceCertificate and trustFile')
  if (!(trustFile instanceof TrustFile)) throw new TypeError('trustFile: pass the result of parseTrustFile')
  return trustFile
}

export interface LedgerSignature {
  message: Message
  /** The fingerprint of the signing key. */
  kid: string
  id: TxID
}

export function parseLedgerSignature(bytes: Uint8Array): LedgerSignature {
  const message = parseMessage(bytes)
  const { header } = message
  if (message.payload) throw new Error('the root must be a detached payload')
  if (header.get(label.tree) !== ledgerTree) throw new Error("the verifiable data structure is not CCF's ledger")
  if (mlDsa.includes(header.get(label.algorithm) as number)) {
    throw new Error('it is signed with ML-DSA, which cannot be checked: ask the service without identity_type=PQ')
  }
  if (signatureLabels.some(other => message.unprotected.has(other))) {
    throw new Error('a header has a further signature, which cannot be checked')
  }
  const claims = asMap(header.get(label.claims), 'the claims')
  asInt(claims.get(claim.issuedAt), 'the time')
  asText(claims.get(claim.issuer), 'the issuer')
  asText(claims.get(claim.subject), 'the subject')
  return {
    message,
    kid: new TextDecoder('utf-8', { ignoreBOM: true }).decode(asBytes(header.get(label.kid), 'the key ID')),
    id: parseTxID(asMap(header.get(label.ccf), label.ccf).get('txid')),
  }
}

// The last signature that each key has verified. Concurrent writes share one.
const verified = new WeakMap<PublicKey, { what: string; valid: Promise<boolean> }>()

/** Checks that the trusted service has signed each root, with a key from the time of all `transactions`. */
export async function checkSignature(
  s: LedgerSignature,
  roots: Bytes[],
  transactions: TxID[],
  trust: Trust | PublicKey,
) {
  const { key, epoch } = trust instanceof PublicKey ? { key: trust } : await signerOf(trust, s.kid)
  if (key.fingerprint !== s.kid) {
    const keys = `${JSON.stringify(s.kid.slice(0, 16))}…, not ${key.fingerprint.slice(0, 16)}…`
    throw wrongService(`signed with the key ${keys}`)
  }
  const outside = epoch && [s.id, ...transactions].find(id => !inEpoch(id, epoch))
  if (outside) throw wrongService(`${outside.text} is outside the range of the endorsed key`)
  for (const root of roots) {
    const what = [s.message.headerBytes, s.message.signature, root].map(hex).join()
    if (verified.get(key)?.what !== what) verified.set(key, { what, valid: isSignedBy(key, s.message, root) })
    if (!(await verified.get(key)!.valid))
      throw new ReceiptError('bad_signature', 'the signature does not match the root')
  }
}

export const wrongService = (why: string) =>
  new ReceiptError('wrong_service', `not signed on behalf of the trusted service: ${why}`)

interface Epoch {
  start: TxID
  end: TxID
}

export const inEpoch = (id: TxID, { start, end }: Epoch) =>
  start.seqno <= id.seqno && id.seqno <= end.seqno && start.view <= id.view && id.view <= end.view

/** Follows the endorsements from the trusted key into the past, unless a trust file has the key already. */
async function signerOf(trust: Trust, kid: string): Promise<{ key: PublicKey; epoch?: Epoch }> {
  const { present, earlier } = keysOf(trust)
  const known = earlier.find(({ certificate }) => certificate.key.fingerprint === kid)
  if (known) return { key: known.certificate.key, epoch: known.epoch }
  let { key } = present
  let epoch: Epoch | undefined
  for (const [i, bytes] of (trust.endorsements ?? []).entries()) {
    const { message, payload, start, end } = parsing(`endorsement ${i}`, () => parseEndorsement(bytes))
    if (!(await isSignedBy(key, message, payload))) throw wrongService(`endorsement ${i} has a bad signature`)
    if (!end) throw wrongService(`in endorsement ${i} the service endorses itself`)
    // A recovered service begins two views and one seqno after the end of the previous one.
    if (epoch && (epoch.start.view - 2n !== end.view || epoch.start.seqno - 1n !== end.seqno)) {
      throw wrongService(`transactions are missing before endorsement ${i}`)
    }
    // Whoever has an old key can sign further endorsements.
    if (epoch && (end.seqno >= epoch.end.seqno || end.view >= epoch.end.view)) {
      throw wrongService(`endorsement ${i} ends at ${end.text}, not before the key that signed it`)
    }
    epoch = { start, end }
    key = parsing(`endorsement ${i}`, () => new PublicKey(payload))
    if (!key.curve) throw new ReceiptError('malformed', `endorsement ${i} is not for an ECDSA key`)
  }
  return { key, epoch }
}

function parseEndorsement(bytes: Uint8Array) {
  const message = parseMessage(bytes)
  if (!message.payload?.length) throw new Error('it must hold the endorsed key')
  asInt(asMap(message.header.get(label.claims), 'the claims').get(claim.issuedAt), 'the time')
  const ccf = asMap(message.header.get(label.ccf), label.ccf)
  if (ccf.has('epoch.end.merkle.root')) asDigest(ccf.get('epoch.end.merkle.root'), 'the root')
  const end = ccf.has('epoch.end.txid') ? parseTxID(ccf.get('epoch.end.txid')) : undefined
  return { message, payload: message.payload, start: parseTxID(ccf.get('epoch.start.txid')), end }
}
