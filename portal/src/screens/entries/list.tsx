// One page of a ledger's entries, the newest first.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link } from 'wouter'
import type { Held } from '../../crypto/keys'
import type { PageProps } from '../../network/page'
import { useParameters } from '../../ui/picker'
import {
  Button,
  EmptyState,
  Field,
  Loading,
  Notice,
  ReadState,
  Table,
  count,
  formats,
  plain,
  type Column,
} from '../../ui/ui'
import { startOf } from '../../verify/contents'
import type { LedgerEntry } from '../../verify/verifier'
import { EntryDialog } from './entry'
import { ALL, firstLink, lacksRole, type Filter, type Ledger } from './ledger'
import { NoRole } from './no_role'

interface Props extends PageProps {
  ledger: Ledger
  user: Held
  appended?: LedgerEntry // as it was typed
}

export function List({ ledger, user, appended, ...page }: Props) {
  const { now, href, set } = useParameters()
  // The filter stays out of the address, which the managed service sees at a reload.
  const [typed, setTyped] = useState(ALL)
  const [links, setLinks] = useState([firstLink(ALL)]) // of the pages up to this one
  const [slow, setSlow] = useState('') // the link whose history the node loads
  const link = links.at(-1)!
  const q = useQuery({
    queryKey: ['entries', ledger.id, link],
    queryFn: ({ signal }) => ledger.page(link, signal, () => setSlow(link)),
    retry: false,
    gcTime: 0,
  })
  useEffect(() => setLinks(all => all.slice(0, 1)), [appended])
  const show = (filter: Filter) => {
    setTyped(filter)
    setLinks([firstLink(filter)])
    if (firstLink(filter) === link) void q.refetch({ cancelRefetch: false })
  }
  if (lacksRole(q.error))
    return (
      <>
        {appended && (
          <Notice tone="info">Entry {appended.transactionId} is committed. This key may not read its receipt.</Notice>
        )}
        <NoRole n={page.n} user={user} />
      </>
    )
  const { entries = [], nextLink, horizon } = q.data ?? {}
  const filtered = links[0] !== firstLink(ALL)
  const empty =
    links.length > 1 || filtered ? (
      <EmptyState slim>No {links.length > 1 ? 'older' : 'matching'} entries.</EmptyState>
    ) : horizon ? (
      <EmptyState slim>No entries are left.</EmptyState>
    ) : (
      <EmptyState
        icon="entries"
        title="No entries"
        action={<Button onPress={() => set({ append: 'new' })}>Append the first entry</Button>}
      >
        An entry is a text that nobody can change. Its receipt proves that to others, also offline.
      </EmptyState>
    )
  return (
    <section className="panel flush entries" aria-label="Entries">
      <form
        className="row bottom"
        onSubmit={e => {
          e.preventDefault()
          show({ ...typed, tag: typed.tag.trim(), writer: typed.writer.trim() })
        }}
      >
        <Field
          label="Collection"
          kind="search"
          placeholder="All collections"
          value={typed.collection}
          onChange={collection => setTyped({ ...typed, collection })}
        />
        <Field
          label="Tag"
          kind="search"
          placeholder="Any tag"
          value={typed.tag}
          onChange={tag => setTyped({ ...typed, tag })}
        />
        <Field
          label="Writer"
          kind="search"
          placeholder="Any user ID"
          value={typed.writer}
          onChange={writer => setTyped({ ...typed, writer })}
        />
        <Field
          label="Since"
          kind="datetime-local"
          value={typed.since}
          onChange={since => setTyped({ ...typed, since })}
        />
        <Field
          label="Until"
          kind="datetime-local"
          value={typed.until}
          onChange={until => setTyped({ ...typed, until })}
        />
        <Button type="submit">{firstLink(typed) === links[0] ? 'Refresh' : 'Filter'}</Button>
        {filtered && (
          <Button kind="quiet" onPress={() => show(ALL)}>
            Clear filter
          </Button>
        )}
        <p className="small muted times">
          Times come from the clock of the node’s host, and are shown in {formats.utc ? 'UTC' : 'your time zone'}.
          “Until” is excluded. Entries of releases up to 0.3.0 have no writer and no time.
        </p>
      </form>
      {q.isPending && slow !== link && <Loading what="the entries" />}
      {q.isPending && slow === link && <Notice tone="working">The node is loading the ledger’s history…</Notice>}
      <ReadState q={q} />
      {horizon && (
        <Notice tone="info">
          <p>
            {' '}
            Retention has deleted the entries up to transaction {plain(horizon)}. Their saved receipts still{' '}
            <Link href="/verify">verify</Link>.
          </p>
        </Notice>
      )}
      {q.data && (
        <Table
          label="Entries"
          rows={entries}
          id={e => e.transactionId}
          href={e => href({ entry: e.transactionId })}
          columns={columnsOf(show, entry => set({ entry }))}
          empty={empty}
        />
      )}
      {(nextLink || links.length > 1) && (
        <nav className="row" aria-label="Pages">
          <span className="grow muted" role="status">
            Page {links.length}
            {q.data && ` · ${count(entries.length, 'entry', 'entries')}`}
          </span>
          <Button disabled={links.length < 2} onPress={() => setLinks(links.slice(0, -1))}>
            Newer
          </Button>
          <Button disabled={!nextLink} onPress={() => setLinks([...links, nextLink!])}>
            Older
          </Button>
        </nav>
      )}
      {now.entry && (
        <EntryDialog
          key={now.entry}
          {...page}
          ledger={ledger}
          id={now.entry}
          listed={[appended, ...entries].find(e => e?.transactionId === now.entry)}
          onClose={() => set({ entry: '' })}
        />
      )}
    </section>
  )
}

function columnsOf(show: (f: Filter) => void, open: (id: string) => void): Column<LedgerEntry>[] {
  const narrowTo = (collection: string, tag: string) => (
    <button
      key={tag}
      type="button"
      className={`clip ${tag ? 'tag' : 'link'}`}
      title={`Show only ${plain(tag || collection)}`}
      onClick={() => show({ ...ALL, collection, tag })}
    >
      {plain(tag || collection)}
    </button>
  )
  return [
    { kind: 'name', name: 'Transaction', value: e => e.transactionId, width: 116 },
    {
      kind: 'text',
      name: 'Contents',
      exact: true,
      cell: e =>
        e.contents ? (
          <span className="excerpt mono">{plain(startOf(e.contents, 300))}</span>
        ) : (
          <span className="muted">empty</span>
        ),
    },
    { kind: 'time', name: 'Time', bare: true, none: '–', value: e => Date.parse(e.time ?? '') || undefined },
    {
      kind: 'text',
      name: 'Writer',
      exact: true,
      width: 130,
      cell: ({ writer }) =>
        writer ? (
          <button
            type="button"
            className="clip link mono"
            title={`Show only entries of ${plain(writer)}`}
            onClick={() => show({ ...ALL, writer })}
          >
            {plain(writer)}
          </button>
        ) : (
          <span className="muted">–</span>
        ),
    },
    { kind: 'text', name: 'Collection', exact: true, width: 130, cell: e => narrowTo(e.collectionId, '') },
    {
      kind: 'text',
      name: 'Tags',
      exact: true,
      width: 130,
      cell: e => !!e.tags?.length && <span className="row">{e.tags.map(t => narrowTo(e.collectionId, t))}</span>,
    },
    {
      kind: 'actions',
      name: 'Actions',
      width: 90,
      cell: e => (
        <Button kind="quiet" onPress={() => open(e.transactionId)}>
          Verify<span className="sr"> {e.transactionId}</span>
        </Button>
      ),
    },
  ]
}
