// JSON receipts. A node signs them, and certificates lead from the node to the service.
import { p256, p384, p521 } from '@noble/curves/nist.js'
import { type Bytes, bytesOf, type Content, decodePEM, digestOf, encodePEM, hex, unbase64 } from './bytes.js'
import { asText } from './cbor.js'
import { parsing, ReceiptError } from './errors.js'
import { fieldsOf, listOf, parseJSON } from './json.js'
import { checkOptions } from './options.js'
import {
  checkExpected,
  claimsOf,
  climb,
  type Leaf,
  leafOf,
  type Receipt,
  type ReceiptOptions,
  type Step,
  serializable,
  stepsMax,
} from './receipt.js'
import { inEpoch, keysOf, type TrustFile, wrongService } from './signature.js'
import { Certificate, type PublicKey } from './x509.js'

const endorsementsMax = 1000

export interface JsonReceiptOptions extends ReceiptOptions {
  /** PEM. For receipts that lack the certificate of the signing node. */
  nodeCertificate?: Content
}

/** Verifies a JSON receipt, without a network. Throws a ReceiptError. */
export async function verifyJsonReceipt(content: Content, options: JsonReceiptOptions): Promise<Receipt> {
  checkOptions('verifyJsonReceipt', options)
  const r = parsing('the receipt', () => parse(content))
  const trusted = keysOf(options)
  const pem = r.certificate ?? options.nodeCertificate
  if (!pem) throw new ReceiptError('no_certificate', "the receipt lacks the node's certificate: pass nodeCertificate")
  const node = parsing("the node's certificate", () => Certificate.fromPEM(pem))
  if (!signsDigest(node.key, r.signature, climb(r.hash, r.path))) {
    throw new ReceiptError('bad_signature', 'the signature does not match the root')
  }
  if (node.key.fingerprint !== r.node) {
    throw new ReceiptError('wrong_node', 'the certificate does not belong to the node that signed')
  }
  const chain = await chainOf(node, r.endorsements, r.leaf, trusted)
  for (const [i, issuer] of chain.slice(1).entries()) {
    if (!issuer.maySign || !(await chain[i].isSignedBy(issuer.key))) {
      throw wrongService(`certificate ${i} is not signed by the next one`)
    }
    // The node's certificate too: whoever has an old key can put its endorsement there.
    if (!r.isSignature) checkEpoch(chain[i], r.leaf)
  }
  checkExpected([r.leaf], options)
  return serializable({
    format: 'json',
    bytes: bytesOf(content),
    transactionId: r.leaf?.id.text,
    claimsDigest: claimsOf(r.leaf),
  })
}

/** Returns the certificates from the node to a trusted key. An earlier key counts only if it has issued the node's. */
async function chainOf(
  node: Certificate,
  endorsements: string[],
  leaf: Leaf | undefined,
  trusted: TrustFile,
): Promise<Certificate[]> {
  for (const { certificate, epoch } of trusted.earlier) {
    if (leaf && inEpoch(leaf.id, epoch) && (await node.isSignedBy(certificate.key))) return [node, certificate]
  }
  return [node, ...parsing('an endorsement', () => endorsements.map(Certificate.fromPEM)), trusted.present]
}

// The root is signed as a digest. WebCrypto cannot verify that: it always hashes first.
function signsDigest(key: PublicKey, signature: Bytes, digest: Bytes): boolean {
  if (!key.curve) throw new ReceiptError('malformed', "the node's key is not an elliptic curve key")
  const curve = { 'P-256': p256, 'P-384': p384, 'P-521': p521 }[key.curve.namedCurve]
  try {
    return curve.verify(signature, digest, key.point, { prehash: false, lowS: false, format: 'der' })
  } catch {
    return false
  }
}

/** The endorsement of an earlier key names the first and the last transaction that this key may sign. */
function checkEpoch(certificate: Certificate, leaf?: Leaf): void {
  for (const uri of certificate.uris.filter(uri => /^synod:epoch:/i.test(uri))) {
    const [first, last] = /:epoch:(\d+)-(\d+)$/.exec(uri)?.slice(1).map(BigInt) ?? []
    if (last === undefined || (first | last) >> 64n) {
      throw new ReceiptError('malformed', 'the epoch of an endorsement is not <first>-<last>')
    }
    if (!leaf) throw wrongService('an earlier key signed it, and it names no transaction')
    if (leaf.id.seqno < first || leaf.id.seqno > last) {
      throw wrongService(
        `it is for transaction ${leaf.id.text}, but its key was the service's only from ${first} to ${last}`,
      )
    }
  }
}

function parse(content: Content) {
  const optional = ['cert', 'leaf', 'leaf_components', 'service_endorsements', 'is_signature_transaction']
  const fields = fieldsOf(parseJSON(content), ['signature', 'node_id', 'proof'], optional)
  const { cert = '', service_endorsements = [], is_signature_transaction = false } = fields
  if ('leaf' in fields === 'leaf_components' in fields) throw new Error('want either leaf or leaf_components')
  const leaf = 'leaf' in fields ? undefined : parseLeaf(fields.leaf_components)
  const path = listOf(fields.proof, stepsMax).map(parseStep)
  const isSignature = !leaf && path.length === 0
  if (is_signature_transaction !== false && (is_signature_transaction !== true || !isSignature)) {
    throw new Error('is_signature_transaction does not fit the receipt')
  }
  return {
    leaf,
    path,
    isSignature,
    hash: leaf?.hash ?? digestOf(fields.leaf),
    signature: unbase64(fields.signature),
    node: hex(digestOf(fields.node_id)),
    certificate: cert === '' ? undefined : exactPEM(cert),
    endorsements: listOf(service_endorsements, endorsementsMax).map(exactPEM),
  }
}

function parseLeaf(value: unknown): Leaf {
  const f = fieldsOf(value, ['write_set_digest', 'commit_evidence'], ['claims_digest'])
  const claims = 'claims_digest' in f ? digestOf(f.claims_digest) : undefined
  return leafOf(digestOf(f.write_set_digest), asText(f.commit_evidence, 'commit_evidence'), claims)
}

function parseStep(value: unknown): Step {
  const sides = Object.entries(fieldsOf(value, [], ['left', 'right']))
  if (sides.length !== 1) throw new Error('a step must have either left or right')
  return { left: sides[0][0] === 'left', hash: digestOf(sides[0][1]) }
}

function exactPEM(value: unknown): string {
  const der = decodePEM('CERTIFICATE', asText(value, 'a certificate'))
  if (!der || encodePEM('CERTIFICATE', der) !== value) throw new Error('not the PEM text of one certificate')
  return value
}
