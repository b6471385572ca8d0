// Signed roots of the ledger, and proofs that one extends another.
import { type Bytes, type Content, digestOf, hex, hexDigestOf, sha256, unbase64 } from './bytes.js'
import { label } from './cose.js'
import { HistoryError, parsing, ReceiptError } from './errors.js'
import { fieldsOf, listOf, parseJSON } from './json.js'
import { checkOptions } from './options.js'
import { checkSignature, parseLedgerSignature, type Trust } from './signature.js'
import { parseTxID } from './txid.js'
import type { Fork, SignedRoot } from './root-types.js'

export type { Fork, SignedRoot }

const hashesMax = 65

/** Returns the number of leaves below a root. */
export const sizeOf = (root: SignedRoot) => parseTxID(root.transaction_id).seqno

const signatureOf = (root: SignedRoot) => parseLedgerSignature(unbase64(root.signature))

/** Returns the fingerprint of the key that a root names. */
export const signerOf = (root: SignedRoot) => signatureOf(root).kid

function versioned(input: unknown, names: string[]): Record<string, unknown> {
  const value = typeof input === 'string' || input instanceof Uint8Array ? parseJSON(input) : input
  const fields = fieldsOf(value, ['version', ...names])
  if (fields.version !== 1) throw new Error('its version is not 1')
  return fields
}

function rootOf(input: unknown): SignedRoot {
  const { transaction_id, root, signature } = versioned(input, ['transaction_id', 'root', 'signature'])
  const { id, message } = parseLedgerSignature(unbase64(signature))
  if (message.unprotected.has(label.proofs)) throw new Error('its signature has proofs: verify it as a receipt')
  if (parseTxID(transaction_id).text !== id.text) throw new Error(`its signature is for transaction ${id.text}`)
  return { version: 1, transaction_id: id.text, root: hexDigestOf(root), signature: signature as string }
}

/** Reads a root that is a field of other JSON. Its signature is not checked. */
export const parseRoot = (value: unknown): SignedRoot =>
  parsing('the root', () => rootOf(typeof value === 'object' ? value : undefined))

export const parseProof = (value: unknown): string[] =>
  parsing('the consistency proof', () => listOf(value, hashesMax).map(hexDigestOf))

/** Verifies a signed root, or its JSON. Throws a ReceiptError. */
export async function verifyRoot(input: SignedRoot | Content, trust: Trust): Promise<SignedRoot> {
  checkOptions('verifyRoot', trust)
  const root = parsing('the root', () => rootOf(input))
  await checkSignature(signatureOf(root), [digestOf(root.root)], [], trust)
  return root
}

/**
 * Throws a HistoryError unless the older root is over a prefix of the newer one's ledger. The roots can be in either
 * order. Their signatures are not checked: use verifyRoot.
 */
export function verifyConsistency(known: SignedRoot, seen: SignedRoot, proof: string[]): void {
  checkConsistency(parseRoot(known), parseRoot(seen), parseProof(proof))
}

/** Is `verifyConsistency` for what this package has parsed already. Parsing costs more than the proof. */
export function checkConsistency(known: SignedRoot, seen: SignedRoot, hashes: string[]): void {
  const [older, newer] = sizeOf(known) <= sizeOf(seen) ? [known, seen] : [seen, known]
  const same = sizeOf(older) === sizeOf(newer)
  const roots = same ? hashes.length === 0 && [newer.root, newer.root] : rootsOf(sizeOf(older), sizeOf(newer), hashes)
  if (!roots || roots[1] !== newer.root) throw new HistoryError('bad_proof', known, seen)
  if (roots[0] !== older.root) throw new HistoryError('fork', known, seen, { version: 1, older, newer, proof: hashes })
}

/** RFC 9162, section 2.1.4.2, with CCF's hashing. The first hash is never omitted, so the proof yields both roots. */
function rootsOf(olderSize: bigint, newerSize: bigint, proof: string[]): string[] | undefined {
  const [first, ...rest] = proof.map(digestOf)
  if (!first) return undefined
  let [m, n] = [olderSize - 1n, newerSize - 1n]
  let [older, newer]: Bytes[] = [first, first]
  const up = () => {
    m >>= 1n
    n >>= 1n
  }
  while (m & 1n) up()
  for (const hash of rest) {
    if (n === 0n) return undefined
    if (m & 1n || m === n) {
      older = sha256(hash, older)
      newer = sha256(hash, newer)
      while (m !== 0n && !(m & 1n)) up()
    } else {
      newer = sha256(newer, hash)
    }
    up()
  }
  return n === 0n ? [hex(older), hex(newer)] : undefined
}

/** Returns a fork file if it proves that the service has signed two histories, and throws otherwise. */
export async function verifyFork(input: Fork | Content, trust: Trust): Promise<Fork> {
  checkOptions('verifyFork', trust)
  const fields = parsing('the fork file', () => versioned(input, ['older', 'newer', 'proof']))
  const [older, newer, proof] = [parseRoot(fields.older), parseRoot(fields.newer), parseProof(fields.proof)]
  await verifyRoot(older, trust)
  await verifyRoot(newer, trust)
  try {
    verifyConsistency(older, newer, proof)
  } catch (error) {
    if (error instanceof HistoryError && error.fork) return error.fork
    throw error
  }
  throw new ReceiptError('consistent', 'the roots are consistent: the file proves no fork')
}
