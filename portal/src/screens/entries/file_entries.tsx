// The entries that record a file, each verified by its receipt.
import { useInfiniteQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import type { Pin } from '../../crypto/db'
import { Button, Facts, Loading, Notice, ProblemView, plain } from '../../ui/ui'
import { factsOf, startOf } from '../../verify/contents'
import { sentence } from '../../verify/steps'
import { VerdictBox } from '../../verify/verdict'
import type { FileDigest, LedgerEntry } from '../../verify/verifier'
import type { Ledger } from './ledger'
import { ReceiptButtons, useProof } from './proof'

interface Source {
  ledger: Ledger
  pin?: Pin
}

export function EarlierEntries({ digest, ...source }: Source & { digest: FileDigest }) {
  const q = useInfiniteQuery({
    queryKey: ['file entries', source.ledger.id, digest.contents],
    initialPageParam: '',
    queryFn: ({ pageParam, signal }) => source.ledger.find(digest, pageParam, signal),
    getNextPageParam: last => last.nextLink,
    retry: false,
    gcTime: 0,
  })
  const entries = q.data?.pages.flatMap(page => page.entries) ?? []
  const horizon = q.data?.pages.at(-1)?.horizon
  const hasNone = q.isSuccess && !entries.length && !q.hasNextPage
  return (
    <>
      {q.isPending && <Loading what="earlier entries" />}
      {hasNone && !horizon && <Notice tone="info">The node lists no entry with this digest.</Notice>}
      {horizon && (
        <Notice tone="info">
          <p>
            {' '}
            {hasNone ? (
              <b>This file may have had an entry that is deleted.</b>
            ) : (
              'This file may have had earlier entries.'
            )}{' '}
            Retention has deleted the entries up to transaction {plain(horizon)}. If you have saved a receipt,{' '}
            <Link href="/verify">verify the file with it</Link>.
          </p>
        </Notice>
      )}
      {entries.map(entry => (
        <FileEntry key={entry.transactionId} {...source} entry={entry} />
      ))}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.hasNextPage && (
        <div className="row">
          <Button disabled={q.isFetching} onPress={() => void q.fetchNextPage()}>
            Show later entries
          </Button>
        </div>
      )}
    </>
  )
}

// FileEntry needs an entry whose contents are the digest that this browser has computed.
export function FileEntry({ ledger, pin, entry }: Source & { entry: LedgerEntry }) {
  const { value, error, retry, fault, proved } = useProof(ledger, pin, entry.transactionId, entry)
  const id = plain(startOf(entry.transactionId, 41))
  if (error) return <ProblemView error={error} retry={retry} />
  if (!value) return <Notice tone="working">Verifying entry {id}…</Notice>
  if (!proved)
    return (
      <VerdictBox kind="refused">
        <Notice tone="failed">
          <b>Entry {id} is not verified.</b> {plain(sentence(fault!))}
        </Notice>
      </VerdictBox>
    )
  return (
    <VerdictBox kind="verified">
      <Notice tone="healthy">
        <b>Entry {id} records this file.</b> This browser has verified its receipt.
      </Notice>
      <Facts rows={factsOf(proved)} />
      <div className="row">
        <ReceiptButtons id={entry.transactionId} proof={value.proof} hasMetadata={!!proved.writer} />
      </div>
    </VerdictBox>
  )
}
