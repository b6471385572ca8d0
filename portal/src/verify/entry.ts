// One entry of a network's ledger: as the managed service reports it, and as its receipt proves it.
import { get } from '../api/http'
import * as api from '../api/portal'
import { base64, utf8 } from '../crypto/bytes'
import { plain } from '../ui/format'
import { Verifier, type Entry } from './verifier'

const RECEIPT_TRIES = 20
const RECEIPT_PAUSE = 500 // milliseconds

// fetchEntry takes a transaction ID, or only a sequence number.
export async function fetchEntry(network: string, txid: string): Promise<Entry> {
  const entry = await get<Entry>(api.ledgerEntryURL(network, Number(txid.split('.').pop())))
  const id = entry.transaction_id
  if (id !== txid && id.split('.')[1] !== txid)
    throw new Error(plain(`The managed service reports transaction ${id} in the place of ${txid}.`))
  return { ...entry, texts: undefined } // the page would show them in place of the values that prove compares
}

async function fetchBytes(network: string, id: string): Promise<Uint8Array> {
  const { file, offset, size_bytes } = await fetchEntry(network, id) // again, because a complete file gets a new name
  const chunk = await api.chunk(network, file)
  return new Uint8Array(await chunk.slice(offset, offset + size_bytes).arrayBuffer())
}

async function fetchReceipt(network: string, id: string): Promise<string> {
  for (let i = 0; i < RECEIPT_TRIES; i++) {
    const r = await api.node<unknown>(network, `node/receipt?transaction_id=${encodeURIComponent(id)}`)
    if (r.status === 200) return JSON.stringify(r.body)
    await new Promise(ok => setTimeout(ok, RECEIPT_PAUSE))
  }
  throw new Error('The receipt is not ready. Try again in a few seconds.')
}

const contentOf = (e: Entry) => JSON.stringify([e.tables, e.claims_digest, e.write_set_digest, e.leaf])

// prove throws unless the pinned service has signed the entry that the user has seen.
export async function prove(network: string, serviceCert: string, reported: Entry) {
  const tx = reported.transaction_id
  const verifier = new Verifier()
  try {
    const receipt = await fetchReceipt(network, tx)
    const entry = base64(await fetchBytes(network, tx))
    const verdict = await verifier.receipt(utf8(receipt), { serviceCert, tx, entry })
    if (!verdict.verified || !verdict.decoded) throw new Error(verdict.error)
    // Replacing the rows in silence would let the user believe that those read a moment ago are verified.
    if (contentOf(verdict.decoded) !== contentOf(reported))
      throw new Error('the managed service has shown other content than the ledger has. Tell the other members.')
    return { ...verdict, decoded: verdict.decoded, receipt }
  } finally {
    verifier.end()
  }
}
