// COSE receipts, and what both kinds of receipts have in common.
import { type Bytes, base64, type Content, bytesOf, hex, sha256, textOf, unbase64, utf8 } from './bytes.js'
import { asBytes, asDigest, asList, asMap, asText, decode } from './cbor.js'
import { encodeMessage, label } from './cose.js'
import { parsing, ReceiptError } from './errors.js'
import { sizeMax } from './json.js'
import { checkOptions } from './options.js'
import type { SignedRoot } from './root.js'
import { checkSignature, parseLedgerSignature, type Trust } from './signature.js'
import { parseTxID, type TxID } from './txid.js'

export const stepsMax = 64
const evidenceMax = 1024
const inclusionProofs = -1
const consistencyProofs = -2

/** A receipt that was verified. */
export interface Receipt {
  format: 'cose' | 'json'
  /** As received. Keep these. */
  bytes: Bytes
  /** Undefined for a JSON receipt that names no transaction, such as that of a signature. */
  transactionId?: string
  /** Hex. Zeros if the application has made no claim. */
  claimsDigest: string
  /** Only in COSE receipts. */
  root?: SignedRoot
}

/** Makes JSON.stringify write the receipt as all of Synod's programs save it. */
export function serializable<R extends Receipt>(receipt: R): R {
  const toJSON = () => (receipt.format === 'cose' ? { cose: base64(receipt.bytes) } : JSON.parse(textOf(receipt.bytes)))
  // Not enumerable, because structuredClone refuses functions.
  return Object.defineProperty(receipt, 'toJSON', { value: toJSON })
}

export interface ExpectedClaims {
  /** What the application has claimed: the receipt must have its SHA-256. */
  claims?: Content
  /** The digest itself, in hex. */
  claimsDigest?: string
}

export interface ReceiptOptions extends Trust, ExpectedClaims {
  transactionId?: string
}

export interface Step {
  left: boolean
  hash: Bytes
}

export interface Leaf {
  id: TxID
  hash: Bytes
  claims?: Bytes
}

export function leafOf(writeSet: Bytes, evidence: string, claims?: Bytes): Leaf {
  const id = /^ce:([^:]*):/.exec(evidence)?.[1]
  if (utf8(evidence).length > evidenceMax || !id) throw new Error('the commit evidence is not ce:<view>.<seqno>:<hex>')
  return { id: parseTxID(id), hash: sha256(writeSet, sha256(utf8(evidence)), claims ?? new Uint8Array()), claims }
}

export const climb = (leaf: Bytes, path: Step[]) =>
  path.reduce((hash, step) => (step.left ? sha256(step.hash, hash) : sha256(hash, step.hash)), leaf)

export const claimsOf = (leaf?: Leaf) => hex(leaf?.claims ?? new Uint8Array(32))

export function checkExpected(leaves: (Leaf | undefined)[], o: Omit<ReceiptOptions, keyof Trust>): void {
  const digests = [o.claims === undefined ? undefined : hex(sha256(bytesOf(o.claims))), o.claimsDigest?.toLowerCase()]
  if (digests.some(digest => digest !== undefined && leaves.some(leaf => claimsOf(leaf) !== digest))) {
    throw new ReceiptError('claims', "the receipt's claims differ from the expected ones")
  }
  const id = leaves[0]?.id.text
  if (o.transactionId !== undefined && parseTxID(o.transactionId).text !== id) {
    throw new ReceiptError('transaction', `the receipt is for ${id ?? 'no transaction'}, not for ${o.transactionId}`)
  }
}

/** Verifies a COSE receipt, or its base64, without a network. Throws a ReceiptError. */
export async function verifyCoseReceipt(
  content: Uint8Array | string,
  options: ReceiptOptions,
): Promise<Receipt & { root: SignedRoot }> {
  checkOptions('verifyCoseReceipt', options)
  const bytes = typeof content === 'string' ? parsing('the receipt', () => unbase64(content)) : content
  return checkCoseReceipt(parseCoseReceipt(bytes), options)
}

/** Is `verifyCoseReceipt` for a caller that has read the receipt already. */
export async function checkCoseReceipt(
  { bytes, signature, leaves, roots, root }: ReturnType<typeof parseCoseReceipt>,
  options: ReceiptOptions,
): Promise<Receipt & { root: SignedRoot }> {
  await checkSignature(
    signature,
    roots,
    leaves.map(leaf => leaf.id),
    options,
  )
  checkExpected(leaves, options)
  return serializable({
    format: 'cose',
    bytes: bytesOf(bytes),
    transactionId: leaves[0].id.text,
    claimsDigest: claimsOf(leaves[0]),
    root,
  })
}

/** Reads a COSE receipt. Nothing in the result is verified. */
export function parseCoseReceipt(bytes: Uint8Array) {
  return parsing('the receipt', () => {
    if (bytes.length > sizeMax) throw new Error(`${bytes.length} bytes, more than ${sizeMax}`)
    const signature = parseLedgerSignature(bytes)
    const all = asMap(signature.message.unprotected.get(label.proofs), 'the header with the proofs')
    if ([...all.keys()].some(type => type !== inclusionProofs && type !== consistencyProofs)) {
      throw new Error('it has proofs of an unknown type, which cannot be checked')
    }
    const listed = (type: number) => asList(all.get(type), 'the list of proofs', 1, Infinity)
    const proofs = listed(inclusionProofs).map(parseInclusion)
    const roots = proofs.map(proof => climb(proof.leaf.hash, proof.path))
    // Nobody has signed this header, so anybody could have added a false proof.
    const newerRoots = all.has(consistencyProofs) ? listed(consistencyProofs).map(newerRoot) : []
    if (newerRoots.some(newer => hex(newer) !== hex(roots[0]))) {
      throw new Error('a consistency proof does not lead to the root of the inclusion proof')
    }
    const signed = base64(encodeMessage(signature.message))
    const root: SignedRoot = { version: 1, transaction_id: signature.id.text, root: hex(roots[0]), signature: signed }
    return { bytes, signature, leaves: proofs.map(proof => proof.leaf), roots, root }
  })
}

/** Reads what both types of proofs have: the value at which they start, and a path. */
function parseProof(encoded: unknown): { start: unknown; path: Step[] } {
  const proof = asMap(decode(asBytes(encoded, 'a proof')), 'a proof')
  if (JSON.stringify([...proof.keys()]) !== '[1,2]') throw new Error('a proof must have the keys 1 and then 2')
  const path = asList(proof.get(2), 'the path', 1, stepsMax).map(step => {
    const [left, hash] = asList(step, 'a step', 2)
    if (typeof left !== 'boolean') throw new Error("a step's side is not a boolean")
    return { left, hash: asDigest(hash, 'a sibling') }
  })
  return { start: proof.get(1), path }
}

/** Returns the root to which a consistency proof leads. */
function newerRoot(encoded: unknown) {
  const { start, path } = parseProof(encoded)
  if (path[0].left) throw new Error('the first sibling of a consistency proof is on the left')
  return climb(asDigest(start, 'the anchor'), path)
}

function parseInclusion(encoded: unknown): { leaf: Leaf; path: Step[] } {
  const { start, path } = parseProof(encoded)
  const [writeSet, evidence, claims] = asList(start, 'the leaf', 3)
  return {
    leaf: leafOf(
      asDigest(writeSet, 'the write set digest'),
      asText(evidence, 'the commit evidence'),
      asDigest(claims, 'the claims digest'),
    ),
    path,
  }
}
