// One entry on the Ledger page: first as the managed service reports it, then as its receipt proves it.
import { get } from '../../api/http'
import * as api from '../../api/portal'
import { base64, utf8 } from '../../crypto/bytes'
import type { PageProps } from '../../network/page'
import { useDerived } from '../../ui/derived'
import { EntryDetails, TransactionDialog } from '../../ui/ledger'
import { Button, Loading, Notice, ProblemView, download, plain } from '../../ui/ui'
import { Steps } from '../../verify/steps'
import { VerdictBox, useVerification } from '../../verify/verdict'
import { Verifier, type Entry } from '../../verify/verifier'

const RECEIPT_TRIES = 20
const RECEIPT_PAUSE = 500 // milliseconds

// fetchEntry takes a transaction ID, or only a sequence number.
async function fetchEntry(network: string, txid: string): Promise<Entry> {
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
async function prove(network: string, serviceCert: string, reported: Entry) {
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

export function Transaction({ n, trust, txid, onClose }: PageProps & { txid: string; onClose: () => void }) {
  const { value: reported, error } = useDerived(() => fetchEntry(n.name, txid), [n.name, txid])
  const pinned = trust.pin?.certificate ?? ''
  const {
    start,
    busy,
    problem,
    value: proved,
  } = useVerification(() => prove(n.name, pinned, reported!), [reported, pinned])
  const id = reported?.transaction_id ?? txid
  return (
    <TransactionDialog id={id} entry={proved?.decoded ?? reported} onClose={onClose}>
      {!!error && <ProblemView error={error} />}
      {!error && !reported && <Loading what="the entry" />}
      {reported && !reported.signature && (
        <div className="row">
          <Button onPress={() => void start()} disabled={busy || trust.state === 'unknown'}>
            {busy ? 'Fetching…' : 'Fetch and verify the receipt'}
          </Button>
          {proved && (
            <Button onPress={() => download(`receipt-${id}.json`, proved.receipt, 'application/json')}>
              Download receipt
            </Button>
          )}
        </div>
      )}
      {problem !== undefined && (
        <VerdictBox kind="refused">
          <Notice tone="failed">
            <b>Not verified: {plain(problem)}</b>
          </Notice>
        </VerdictBox>
      )}
      {proved && (
        <VerdictBox kind="verified">
          <Notice tone="healthy">
            <b>Verified: transaction {proved.transaction_id} of the pinned service</b>
            <p>This browser has decoded what follows from the bytes that the receipt proves.</p>
            <p className="small hash">Fingerprint {proved.trusted}</p>
          </Notice>
          <EntryDetails entry={proved.decoded} />
          <details>
            <summary>What this browser checked</summary>
            <Steps steps={proved.steps} />
          </details>
        </VerdictBox>
      )}
      {reported && !proved && (
        <>
          <Notice tone="attention">
            What follows is only the word of the managed service.
            {reported.signature && ' The receipt of a signature does not prove its rows.'}
          </Notice>
          <EntryDetails entry={reported} />
        </>
      )}
    </TransactionDialog>
  )
}
