import { useInfiniteQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import { Button, Cli, EmptyState, Loading, Mark, Panel, ProblemView, Table, Title, download } from '../../ui/ui'
import { Entries } from '../../ui/ledger'
import { Transaction } from './transaction'
import { VerifyAll } from './whole_ledger'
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
  const [problem, setProblem] = useState<unknown>()
  const at = `/networks/${n.name}/ledger`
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
            <p className="inset muted">This list is the word of the managed service. Open an entry to verify it.</p>
            {unfinished && (
              <p className="inset muted">
                {last ? `Entries after ${last.last} are` : 'All entries are'} in a chunk that the nodes are still
                writing. They appear here when it is complete, for example after a backup.
              </p>
            )}
            <Entries rows={rows} open={r => go(`${at}/${r.tx}`)} />
          </Panel>
          <Panel
            flush
            title={
              <>
                Files <Mark kind="reported" />
              </>
            }
          >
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
                  exact: true,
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
                  kind: 'text',
                  name: 'State',
                  value: c => (c.committed ? 'Committed' : 'Being written'),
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
      {txid && <Transaction n={n} trust={trust} txid={txid} onClose={() => go(at)} />}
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
