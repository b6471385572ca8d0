// Checkpoints, and the proofs that connect statements and earlier checkpoints with them.
import * as ccfapp from '@microsoft/ccf-app'
import { badRequest, base64, hex, notFound } from 'kit/app'
import { buffer, sha256, utf8 } from '../bytes'
import { type Checkpoint, type ConsistencyProof, checkpointText, type InclusionProof } from '../formats/responses'
import { receiptOf, transaction } from '../node'
import { size } from '../register'
import { consistencyPath, inclusionPath, rootOf } from '../tree'
import { json, wholeNumber } from './http'

/** Size → root. */
const checkpoints = () => ccfapp.typedKv('public:registry.checkpoints', ccfapp.json<number>(), ccfapp.string)

/**
 * Has the service sign the present state. A transaction has one claim, and that of a registration is its statement.
 * So a checkpoint is a transaction of its own. Anybody may ask: there is at most one for each size.
 */
export const postCheckpoint = json(({ queryParams }) => {
  const now = size()
  if (!checkpoints().has(now)) {
    const root = hex(rootOf(now))
    checkpoints().set(now, root)
    ccfapp.setClaimsDigest(buffer(sha256(utf8(checkpointText(now, root)))))
    ccfapp.setApplyWrites(true)
  }
  // A page cannot read a redirect, and so would miss the receipt of this transaction.
  if (queryParams.get('redirect') === 'false') return { body: { size: now } }
  return { statusCode: 303, headers: { location: `/app/checkpoints/${now}` } }
})

export const getCheckpoint = json(({ pathParams }) => {
  const wanted = wholeNumber('size', pathParams.size, 0, Number.POSITIVE_INFINITY)
  const root = checkpoints().get(wanted)
  const seqno = checkpoints().getVersionOfPreviousWrite(wanted)
  if (!root || !seqno) throw notFound(`There is no checkpoint of size ${wanted}. POST /checkpoints makes a new one.`)
  const body: Checkpoint = { size: wanted, root, receipt: base64(receiptOf(transaction(seqno))) }
  return { body }
})

export const getInclusion = json(({ queryParams }) => {
  if (size() === 0) throw badRequest('The register is empty. Register a statement first.')
  const total = wholeNumber('size', queryParams.get('size'), 1, size())
  const index = wholeNumber('index', queryParams.get('index'), 0, total - 1)
  const body: InclusionProof = { index, size: total, path: inclusionPath(index, total).map(hash => hex(hash)) }
  return { body }
})

export const getConsistency = json(({ queryParams }) => {
  const to = wholeNumber('to', queryParams.get('to'), 0, size())
  const from = wholeNumber('from', queryParams.get('from'), 0, to)
  const body: ConsistencyProof = { from, to, path: consistencyPath(from, to).map(hash => hex(hash)) }
  return { body }
})
