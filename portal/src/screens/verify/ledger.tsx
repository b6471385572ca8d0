import { useInfiniteQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../../api/portal'
import { get } from '../../api/http'
import * as commands from '../../commands'
import { utf8 } from '../../crypto/bytes'
import { Button, Cli, EmptyState, Loading, Mark, Panel, ProblemView, Table, Title, download } from '../../ui/ui'
import { EntryView, Entries } from '../../ui/ledger'
import { Verifier, type Entry, type ReceiptVerdict } from '../../verify/verifier'
import { VerifyAll } from './whole_ledger'
import { Steps } from '../../verify/steps'
import { Crumb, type PageProps } from '../../network/page'

export function LedgerPage({ n, trust, txid }: PageProps & { txid?: string }) {
  const [, go] = useLocation()
  const q = useInfiniteQuery({
    queryKey: ['network', n.name.toLowerCase(), 'ledger'],
    initialPageParam: 0,
    queryFn: ({ pageParam }) => api.ledger(n.name, pageParam),
    getNextPageParam: last => {
      const seqno = Number(last.rows.at(-1)?.tx.split('.')[1] ?? 1)
      return seqno > 1 ? seqno : undefined
    },
  })
  const rows = q.data?.pages.flatMap(p => p.rows) ?? []
  const chunks = q.data?.pages[0]?.chunks ?? []
  const last = chunks.at(-1)
  const unfinished =
    (!last || last.committed) && Math.max(0, ...(n.status.nodes ?? []).map(x => x.seqno ?? 0)) > (last?.last ?? 0)
  const [entry, setEntry] = useState<Entry>()
  const [problem, setProblem] = useState<unknown>()
  const at = `/networks/${n.name}/ledger`
  useEffect(() => {
    setEntry(undefined)
    if (!txid) return
    void get<Entry>(api.ledgerEntryURL(n.name, Number(txid.split('.').pop()))).then(setEntry, e =>
      setEntry({ error: String(e instanceof Error ? e.message : e), transaction_id: txid } as Entry),
    )
  }, [txid, n.name])
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Ledger</Title>
      {q.isLoading && <Loading what="the ledger" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && (
        <>
          <VerifyAll n={n} trust={trust} chunks={chunks} />
          <Panel
            flush
            title={
              <>
                Entries, newest first <Mark kind="reported" />
              </>
            }
            actions={
              <>
                <Button onPress={() => void q.refetch()}>Refresh</Button>
                {q.hasNextPage && (
                  <Button onPress={() => void q.fetchNextPage()} disabled={q.isFetchingNextPage}>
                    Older entries
                  </Button>
                )}
              </>
            }
          >
            {unfinished && (
              <p className="inset muted">
                {last ? `Entries after ${last.last} are` : 'All entries are'} in a chunk that the nodes are still
                writing. They appear here when it is complete, for example after a backup.
              </p>
            )}
            <Entries rows={rows} open={r => go(`${at}/${r.tx}`)} />
          </Panel>
          <Panel flush title="Files">
            {problem !== undefined && <ProblemView error={problem} />}
            <Table
              label="Chunks"
              rows={chunks}
              empty={<EmptyState slim>No file is complete yet.</EmptyState>}
              id={c => c.file}
              columns={[
                {
                  kind: 'text',
                  name: 'File',
                  width: 250,
                  cell: c => (
                    <Button
                      kind="link"
                      onPress={() => void api.chunk(n.name, c.file).then(b => download(c.file, b), setProblem)}
                    >
                      {c.file}
                    </Button>
                  ),
                  value: c => c.file,
                },
                {
                  kind: 'status',
                  name: 'State',
                  value: c => (c.committed ? ['healthy', 'Committed'] : ['working', 'Being written']),
                  width: 160,
                },
                { kind: 'number', name: 'First', value: c => c.first },
                { kind: 'number', name: 'Last', value: c => c.last || undefined },
                { kind: 'number', name: 'Size', value: c => c.size_bytes, unit: 'bytes' },
              ]}
            />
          </Panel>
        </>
      )}
      {entry && (
        <EntryView
          entry={entry}
          onClose={() => go(at)}
          receipt={entry.error ? undefined : <ReceiptOf n={n.name} trust={trust} entry={entry} />}
        />
      )}
      <details className="how">
        <summary>On the command line</summary>
        <div className="stack">
          <Cli line={commands.verifyLedger()} />
          <Cli line={commands.showEntry(txid ?? '2.1')} />
        </div>
      </details>
    </>
  )
}

export function ReceiptOf({
  n,
  trust,
  entry,
}: {
  n: string
  trust: PageProps['trust']
  entry: { transaction_id: string }
}) {
  const [verdict, setVerdict] = useState<ReceiptVerdict>()
  const [raw, setRaw] = useState('')
  const [busy, setBusy] = useState('')
  const [error, setError] = useState<unknown>()
  const fetchIt = async () => {
    setError(undefined)
    setBusy('Fetching…')
    try {
      let text = ''
      for (let i = 0; i < 20 && !text; i++) {
        const r = await api.node<unknown>(n, `node/receipt?transaction_id=${entry.transaction_id}`)
        if (r.status === 200) text = JSON.stringify(r.body)
        else await new Promise(ok => setTimeout(ok, 500))
      }
      if (!text) throw new Error('The receipt is not ready. Try again in a few seconds.')
      setRaw(text)
      const v = new Verifier()
      setVerdict(await v.receipt(utf8(text), { serviceCert: trust.pin?.certificate ?? '', tx: undefined }))
      v.end()
    } catch (e) {
      setError(e)
    }
    setBusy('')
  }
  return (
    <div className="stack">
      <div className="row">
        <Button onPress={() => void fetchIt()} disabled={!!busy}>
          {busy || 'Fetch and verify the receipt'}
        </Button>
        {raw && (
          <Button onPress={() => download(`receipt-${entry.transaction_id}.json`, raw, 'application/json')}>
            Download receipt
          </Button>
        )}
      </div>
      {error !== undefined && <ProblemView error={error} />}
      {verdict && (
        <div>
          <p>
            <b>
              {verdict.verified
                ? `Verified: ${verdict.is_signature ? 'a signature' : `transaction ${verdict.transaction_id}`} of the pinned service`
                : `Not verified: ${verdict.error}`}
            </b>
          </p>
          <Steps steps={verdict.steps} />
        </div>
      )}
    </div>
  )
}
