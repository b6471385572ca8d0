// The checks of the page: receipts (draft-birkholz-cose-receipts-ccf-profile), checkpoints and proofs.
import { sha256 } from '@noble/hashes/sha2.js'
import { hexToBytes } from '@noble/hashes/utils.js'
import { type Bytes, concat, unbase64, utf8 } from 'kit/web'
import { type Checkpoint, type ConsistencyProof, checkpointText, type InclusionProof } from '../src/formats/responses'
import { asBytes, asList, asMap, readCbor } from '../src/formats/cbor'
import { label, readSign1, toBeSigned } from '../src/formats/cose'
import { includes, isPrefix, same } from '../src/formats/merkle'
import { read } from './service'

const LEDGER_TREE = { label: 395, value: 2 }
const INCLUSION_PROOFS = -1
const HASHES = new Map<unknown, string>([
  [-7, 'SHA-256'],
  [-35, 'SHA-384'],
  [-36, 'SHA-512'],
])

async function serviceKey(kid: string): Promise<CryptoKey> {
  const { keys } = await read<{ keys: (JsonWebKey & { kid: string; crv: string })[] }>('/jwks')
  const jwk = keys.find(key => key.kid === kid)
  if (!jwk) throw new Error('The receipt is from another service.')
  return crypto.subtle.importKey('jwk', jwk, { name: 'ECDSA', namedCurve: jwk.crv }, false, ['verify'])
}

/** Throws unless the service has signed that a transaction claims `content`. Returns the transaction's ID. */
export async function checkReceipt(bytes: Uint8Array, content: Uint8Array): Promise<string> {
  const { header, headerBytes, unprotected, signature } = readSign1(bytes, 'The receipt')
  const hash = HASHES.get(header.get(label.alg))
  if (!hash || header.get(LEDGER_TREE.label) !== LEDGER_TREE.value) throw new Error('The receipt has an unknown type.')
  const [encoded] = asList(asMap(unprotected.get(label.proofs), 'The proofs').get(INCLUSION_PROOFS), 'The proofs')
  const proof = asMap(readCbor(asBytes(encoded, 'The proof'), 'The proof'), 'The proof')
  const [writes, evidence, claim] = asList(proof.get(1), 'The leaf')
  const digest = sha256(content)
  if (!same(asBytes(claim, 'The claim'), digest)) throw new Error('The receipt is for other content.')

  let root = sha256(concat(asDigest(writes), sha256(utf8(String(evidence))), digest))
  for (const step of asList(proof.get(2), 'The path')) {
    const [onLeft, sibling] = asList(step, 'A step')
    root = sha256(onLeft ? concat(asDigest(sibling), root) : concat(root, asDigest(sibling)))
  }
  const key = await serviceKey(new TextDecoder().decode(asBytes(header.get(label.kid), 'The key ID')))
  const signed = toBeSigned(headerBytes, root) as Bytes
  if (!(await crypto.subtle.verify({ name: 'ECDSA', hash }, key, signature as Bytes, signed))) {
    throw new Error('The signature of the receipt is wrong.')
  }
  return String(evidence).split(':')[1] // ce:TRANSACTION:NONCE
}

function asDigest(value: unknown): Uint8Array {
  const bytes = asBytes(value, 'A hash')
  if (bytes.length !== 32) throw new Error('A hash in the receipt has the wrong size.')
  return bytes
}

export const checkCheckpoint = ({ size, root, receipt }: Checkpoint) =>
  checkReceipt(unbase64(receipt), utf8(checkpointText(size, root)))

const headOf = ({ size, root }: Checkpoint) => ({ size, root: hexToBytes(root) })

export async function checkInclusion(statement: Uint8Array, index: number, checkpoint: Checkpoint): Promise<void> {
  const { path } = await read<InclusionProof>(`/proofs/inclusion?index=${index}&size=${checkpoint.size}`)
  if (!includes(sha256, headOf(checkpoint), index, statement, path.map(hexToBytes))) {
    throw new Error(`The proof does not show that this statement is entry ${index}.`)
  }
}

export async function checkConsistency(older: Checkpoint, newer: Checkpoint): Promise<void> {
  await checkCheckpoint(older)
  if (newer.size < older.size) throw new Error(`The register has shrunk from ${older.size} to ${newer.size} entries.`)
  const { path } = await read<ConsistencyProof>(`/proofs/consistency?from=${older.size}&to=${newer.size}`)
  if (!isPrefix(sha256, headOf(older), headOf(newer), path.map(hexToBytes))) {
    throw new Error('The proof does not show that the earlier entries are unchanged.')
  }
}
