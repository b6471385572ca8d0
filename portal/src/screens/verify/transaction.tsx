// One entry on the Ledger page: first as the managed service reports it, then as its receipt proves it.
import type { PageProps } from '../../network/page'
import { useDerived } from '../../ui/derived'
import { EntryDetails, TransactionDialog } from '../../ui/ledger'
import { Button, Loading, Notice, ProblemView, download, plain } from '../../ui/ui'
import { fetchEntry, prove } from '../../verify/entry'
import { Steps } from '../../verify/steps'
import { VerdictBox, useVerification } from '../../verify/verdict'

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
