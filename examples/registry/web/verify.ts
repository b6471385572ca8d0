// The checks of the page: receipts (draft-birkholz-cose-receipts-ccf-profile), checkpoints and proofs.
import { sha256 } from '@noble/hashes/sha2.js'
import { hexToBytes } from '@noble/hashes/utils.js'
import { ReceiptError, unbase64, utf8, verifyByKey } from 'kit/web'
import { type Checkpoint, type ConsistencyProof, checkpointText, type InclusionProof } from '../src/formats/responses'
import { includes, isPrefix } from '../src/formats/merkle'
import { read } from './service'

async function serviceKey(kid: string): Promise<ArrayBuffer> {
  const { keys } = await read<{ keys: (JsonWebKey & { kid: string; crv: string })[] }>('/jwks')
  const jwk = keys.find(key => key.kid === kid)
  if (!jwk) throw new Error('The receipt is from another service.')
  const key = await crypto.subtle.importKey('jwk', jwk, { name: 'ECDSA', namedCurve: jwk.crv }, true, ['verify'])
  return crypto.subtle.exportKey('spki', key)
}

/** Throws unless the service has signed that a transaction claims `content`. Returns the transaction's ID. */
export const checkReceipt = (bytes: Uint8Array, content: Uint8Array): Promise<string> =>
  verifyByKey(bytes, serviceKey, { claims: content }).catch(error => {
    throw error instanceof ReceiptError && error.kind === 'claims'
      ? new Error('The receipt is for other content.')
      : error
  })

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
