// The public tables of a network, as they were at any transaction.
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link } from 'wouter'
import * as api from '../../api/application'
import { unbase64 } from '../../crypto/bytes'
import { indented, readable } from '../../ui/data'
import { Picker, useParameters } from '../../ui/picker'
import {
  Badge,
  Button,
  Copyable,
  Dialog,
  EmptyState,
  Field,
  Loading,
  Mark,
  Notice,
  Panel,
  ProblemView,
  Search,
  Table,
  Title,
  bytes,
  count,
  duration,
  plain,
} from '../../ui/ui'
import { Crumb, type PageProps } from '../../network/page'

const GROUPS = ['Application', 'Governance', 'Internal']
const BUILT_IN = /^public:(ccf|synod)\.(gov|internal)\./
const groupOf = (name: string) => ({ gov: 1, internal: 2 })[BUILT_IN.exec(name)?.[2] ?? ''] ?? 0

const keyOf = (r: api.Row) => plain(readable(unbase64(r.key ?? ''))) || '(empty)'
const isCut = (r: api.Row) => atob(r.value ?? '').length < r.size
const textOf = (r: api.Row) => readable(unbase64(r.value ?? ''), isCut(r))
const short = (s: string, most: number) => (s.length > most ? `${s.slice(0, most)}…` : s)
const valueCell = (r: api.Row) =>
  r.removed ? <span className="muted">removed</span> : <span className="mono clip">{plain(short(textOf(r), 200))}</span>

// LedgerGaps says which part of the ledger a response lacks.
export function LedgerGaps({ reach }: { reach: api.Reach }) {
  return (
    <>
      {reach.reading && (
        <Notice tone="working">
          The managed service is reading the ledger. It has reached transaction {reach.last}
          {!!reach.totalBytes && `, at ${bytes(reach.doneBytes ?? 0)} of ${bytes(reach.totalBytes)}`}.
          {!!reach.secondsLeft && ` That takes about ${duration(reach.secondsLeft)} more, while this page is open.`}
        </Notice>
      )}
      {reach.stopped && (
        <Notice tone="attention">
          Transactions after {reach.last} are missing: {plain(reach.stopped.replace(/\.$/, ''))}.
        </Notice>
      )}
      {!!reach.pruned && (
        <Notice tone="attention">
          Members have voted for retention. Rows that the application last wrote up to transaction {reach.pruned} still
          exist, but are missing here.
        </Notice>
      )}
      {reach.first > 1 && (
        <Notice tone="attention">
          The nodes have the ledger from transaction {reach.first} on. What was written before is missing.
        </Notice>
      )}
    </>
  )
}

export function Tables({ n }: PageProps) {
  const { now, href, set } = useParameters()
  const { table = '', at = '', contains = '', after = '' } = now
  const q = useQuery({
    queryKey: ['tables', n.name, table, at, contains, after],
    queryFn: async () => {
      const read = async (name: string) => ({
        ...(await api.table(n.name, { table: name, at, contains, after })),
        name,
      })
      const page = await read(table)
      return table ? page : read(page.tables.find(t => !groupOf(t)) ?? 'public:ccf.gov.members.info')
    },
    placeholderData: keepPreviousData,
    refetchInterval: s => (s.state.data?.reading ? 200 : !at && !now.row && 5000),
  })
  const page = q.data
  const open = page?.rows.find(r => String(r.id) === now.row)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        lead="Public tables, as they were at any transaction. Only the application can read private ones."
      >
        Tables
      </Title>
      <Moment at={at} page={page} onChange={v => set({ at: v, after: '', table: page?.name ?? table })} />
      {q.isLoading && <Loading what="the ledger" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {page && <LedgerGaps reach={page} />}
      {!!page?.since && page.at !== page.last && (
        <Notice tone="info">
          This table's history is kept from transaction {page.since} on. For earlier states, download the ledger.
        </Notice>
      )}
      {page && (
        <div className="browser">
          <Picker
            label="Tables"
            items={[...page.tables]
              .sort((a, b) => groupOf(a) - groupOf(b))
              .map(t => ({
                name: t.replace(/^public:(ccf\.(gov|internal)\.)?/, ''),
                group: GROUPS[groupOf(t)]!,
                href: href({ table: t, after: '', contains: '' }),
                current: t === page.name,
              }))}
          />
          <Panel
            flush
            title={
              <>
                {plain(page.name)} <Mark kind="reported" />
              </>
            }
            actions={
              page.at === page.last ? (
                <span className="muted">at {page.at}</span>
              ) : (
                <Badge tone="stopped">As it was at {page.at}</Badge>
              )
            }
          >
            <div className="inset row apart">
              <Search
                key={table}
                label="Search keys and values"
                value={contains}
                onChange={v => set({ contains: v, after: '' })}
              />
              <div className="row">
                <span className="muted" role="status">
                  {count(page.rows.length, 'row')}
                  {(after || page.more) && ' on this page'}
                </span>
                {after && (
                  <Link className="button" href={href({ after: '' })}>
                    First page
                  </Link>
                )}
                {page.more && (
                  <Link className="button" href={href({ after: String(page.rows.at(-1)!.id), at: page.at })}>
                    Next page
                  </Link>
                )}
              </div>
            </div>
            <Table
              label="Rows"
              rows={page.rows}
              id={r => String(r.id)}
              href={r => href({ row: String(r.id) })}
              empty={
                <EmptyState slim>
                  {contains
                    ? 'No key or value has this text. Upper and lower case differ.'
                    : `The table has no rows at transaction ${page.at}.`}
                </EmptyState>
              }
              columns={[
                { kind: 'name', name: 'Key', value: r => short(keyOf(r), 24), width: 230 },
                { kind: 'text', name: 'Value', exact: true, value: textOf, cell: valueCell },
                { kind: 'number', name: 'Size', value: r => r.size, unit: 'bytes', width: 90, extra: true },
                { kind: 'text', name: 'Written in', value: r => r.tx, width: 120 },
              ]}
            />
          </Panel>
        </div>
      )}
      {open && (
        <RowView
          network={n.name}
          row={open}
          hrefAt={tx => href({ at: tx, row: '', after: '' })}
          onClose={() => set({ row: '' })}
        />
      )}
    </>
  )
}

// Moment chooses the transaction: by its ID, or from one change of the table to the next.
function Moment({ at, page, onChange }: { at: string; page?: api.TablePage; onChange: (at: string) => void }) {
  const [typed, setTyped] = useState(at)
  useEffect(() => setTyped(at), [at])
  return (
    <div className="row bottom apart">
      <form
        className="row bottom"
        onSubmit={e => {
          e.preventDefault()
          onChange(typed.trim())
        }}
      >
        <Field label="At transaction" value={typed} onChange={setTyped} />
        <Button type="submit">Show</Button>
      </form>
      <div className="row">
        <Button disabled={!page?.earlier} onPress={() => onChange(String(page!.earlier))}>
          Earlier change
        </Button>
        <Button disabled={!page?.later} onPress={() => onChange(String(page!.later))}>
          Later change
        </Button>
        <Button disabled={!at} onPress={() => onChange('')}>
          Newest
        </Button>
      </div>
    </div>
  )
}

function RowView({
  network,
  row,
  hrefAt,
  onClose,
}: {
  network: string
  row: api.Row
  hrefAt: (tx: string) => string
  onClose: () => void
}) {
  const q = useQuery({ queryKey: ['row', network, row.tx, row.id], queryFn: () => api.history(network, row.id) })
  return (
    <Dialog title={keyOf(row)} open onClose={onClose}>
      <Copyable label="The value" text={plain(indented(textOf(row)))} />
      {isCut(row) && (
        <p className="muted">This is the beginning of {bytes(row.size)}. The ledger entry has all of it.</p>
      )}
      {q.isLoading && <Loading what="earlier values" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && (
        <Panel flush level={3} title="Last writes to this key">
          <Table
            label="Writes"
            rows={q.data.slice(0, 20)}
            id={r => String(r.id)}
            href={r => hrefAt(r.tx)}
            columns={[
              { kind: 'name', name: 'Transaction', value: r => r.tx, width: 130 },
              { kind: 'text', name: 'Value', exact: true, cell: valueCell },
            ]}
          />
        </Panel>
      )}
      <div className="row end">
        <Link className="button" href={`/networks/${network}/ledger/${row.tx}`}>
          Ledger entry and receipt
        </Link>
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}
