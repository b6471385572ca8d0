// The last requests to an application, and where its exceptions were thrown.
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { Link } from 'wouter'
import { requests, type Served, type NodeRequests } from '../../api/application'
import { useParameters } from '../../ui/picker'
import {
  Button,
  Check,
  Copyable,
  Dialog,
  EmptyState,
  Facts,
  Loading,
  Notice,
  OldData,
  Panel,
  ProblemView,
  Search,
  Segments,
  Table,
  Title,
  dateTime,
  number,
  plain,
  type Tone,
} from '../../ui/ui'
import { Crumb, type PageProps } from '../../network/page'

type Row = Served & { node: number }

const names: Record<number, string> = {
  200: 'OK',
  201: 'Created',
  202: 'Accepted',
  204: 'No content',
  307: 'Redirect',
  400: 'Bad request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not found',
  405: 'Wrong method',
  409: 'Conflict',
  413: 'Too large',
  500: 'Failed',
  503: 'Unavailable',
  504: 'Timeout',
}

export const statusOf = (s: number): [Tone, string] => [
  s < 400 ? 'healthy' : s < 500 ? 'attention' : 'failed',
  `${s} ${names[s] ?? ''}`.trim(),
]

const kindOf = (r: Row) => (r.status < 400 ? 'succeeded' : r.status < 500 ? 'rejected' : 'failed')
const idOf = (r: Row) => `${r.node}-${r.number}`
const endpointOf = (r: Row) => `${r.method} ${plain(r.path) || '(no endpoint)'}`
const placesOf = (r: Row) => (r.exception?.stack ?? []).map(p => plain(`${p.file}:${p.line}`))

// errorOf names the innermost line of the application itself, not that of a library.
function errorOf(r: Row): string {
  if (r.conflict && (r.status < 400 || r.error === 'TransactionCommitAttemptsExceedLimit')) {
    return `Conflict on ${plain(r.conflict)}`
  }
  if (!r.exception) return (r.error ?? '').replace(/(?<=[a-z])[A-Z]/g, c => ` ${c.toLowerCase()}`)
  const places = placesOf(r)
  const at = places.find(p => !p.includes('node_modules/')) ?? places[0]
  return at ? `${r.exception.type} at ${at}` : r.exception.type
}

// timeOf has the day only if it is not today.
const timeOf = (r: Row) =>
  dateTime(r.time, dateTime(r.time, 'date') === dateTime(Date.now(), 'date') ? 'time' : undefined)

type Read = NodeRequests & { at: number }

// keepLast gives each node that does not respond the requests that it reported last.
const keepLast = (nodes: NodeRequests[], before: Read[] = []): Read[] =>
  nodes.map(node => {
    const last = node.error && before.find(b => b.ordinal === node.ordinal)
    return last ? { ...last, error: node.error } : { ...node, at: Date.now() }
  })

export function Requests({ n }: PageProps) {
  const { now, href, set } = useParameters()
  const { q: filter = '', show = '' } = now
  const [follows, setFollows] = useState(true)
  const [cleared, setCleared] = useState(0)
  const q = useQuery({
    queryKey: ['requests', n.name],
    queryFn: async ({ client, queryKey }) => keepLast(await requests(n.name), client.getQueryData(queryKey)),
    refetchInterval: follows && !now.request && 3000,
    refetchOnWindowFocus: false,
    gcTime: 0,
  })
  const all = useMemo(
    () =>
      (q.data ?? [])
        .flatMap(node => (node.answer?.requests ?? []).map(r => ({ ...r, node: node.ordinal })))
        .sort((a, b) => Date.parse(b.time) - Date.parse(a.time)),
    [q.data],
  )
  const rows = all.filter(
    r =>
      (!show || kindOf(r) === show) &&
      `${endpointOf(r)} ${r.status} ${errorOf(r)}`.toLowerCase().includes(filter.toLowerCase()),
  )
  const open = all.find(r => idOf(r) === now.request)
  const clear = () => {
    set({ q: '', show: '' })
    setCleared(cleared + 1)
  }
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        lead="The last calls of the application. Values in paths, queries, bodies and callers stay private."
      >
        Requests
      </Title>
      {q.isLoading && <Loading what="the requests" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data
        ?.filter(node => node.error)
        .map(node =>
          node.answer ? (
            <OldData key={node.ordinal} at={node.at} why={`Node ${node.ordinal}: ${plain(node.error!)}.`} />
          ) : (
            <Notice key={node.ordinal} tone="attention">
              The requests of node {node.ordinal} are missing: {plain(node.error!)}.
            </Notice>
          ),
        )}
      {q.data && (
        <>
          <Exceptions rows={all} href={r => href({ request: idOf(r) })} />
          <div className="row">
            <Search
              key={cleared}
              label="Filter by endpoint, status or error"
              value={filter}
              onChange={v => set({ q: v })}
            />
            <Segments
              label="Outcome"
              value={show}
              onChange={v => set({ show: v })}
              options={[
                { value: '', name: 'All' },
                { value: 'succeeded', name: 'Succeeded' },
                { value: 'rejected', name: 'Rejected' },
                { value: 'failed', name: 'Failed' },
              ]}
            />
            <Check value={follows} onChange={setFollows}>
              Follow
            </Check>
          </div>
          <Panel flush>
            <Table
              label="Requests"
              rows={rows}
              id={idOf}
              href={r => href({ request: idOf(r) })}
              empty={
                all.length ? (
                  <EmptyState slim action={<Button onPress={clear}>Clear filter</Button>}>
                    No request matches.
                  </EmptyState>
                ) : (
                  <EmptyState
                    icon="requests"
                    title="No requests"
                    action={
                      <Link className="button" href={`/networks/${n.name}/console`}>
                        Open the console
                      </Link>
                    }
                  >
                    Nodes remember their last requests while they run.
                  </EmptyState>
                )
              }
              columns={[
                { kind: 'name', name: 'Endpoint', value: endpointOf },
                { kind: 'status', name: 'Status', value: r => [statusOf(r.status)[0], String(r.status)], width: 96 },
                { kind: 'text', name: 'Time', value: r => r.time, cell: timeOf, width: 120 },
                { kind: 'number', name: 'Duration', value: r => r.microseconds / 1000, unit: 'ms' },
                { kind: 'number', name: 'Node', value: r => r.node, width: 76, extra: true },
                { kind: 'text', name: 'Error', value: errorOf },
              ]}
            />
          </Panel>
        </>
      )}
      {open && (
        <Details
          network={n.name}
          r={open}
          allowed={!!q.data?.some(node => node.answer?.log_exception_details)}
          onClose={() => set({ request: '' })}
        />
      )}
    </>
  )
}

// Exceptions has one row for each place at which an endpoint threw. rows are newest first.
function Exceptions({ rows, href }: { rows: Row[]; href: (r: Row) => string }) {
  const groups = new Map<string, { last: Row; times: number }>()
  for (const r of rows.filter(x => x.exception)) {
    const key = `${endpointOf(r)} ${errorOf(r)}`
    const { last, times } = groups.get(key) ?? { last: r, times: 0 }
    groups.set(key, { last, times: times + 1 })
  }
  if (!groups.size) return null
  return (
    <Panel flush title="Exceptions">
      <Table
        label="Exceptions"
        rows={[...groups.values()]}
        id={g => `${endpointOf(g.last)} ${errorOf(g.last)}`}
        href={g => href(g.last)}
        columns={[
          { kind: 'name', name: 'Exception', value: g => errorOf(g.last) },
          { kind: 'text', name: 'Endpoint', exact: true, value: g => endpointOf(g.last) },
          { kind: 'number', name: 'Times', value: g => g.times },
          { kind: 'time', name: 'Last', value: g => g.last.time, bare: true },
        ]}
      />
    </Panel>
  )
}

function Details({ network, r, allowed, onClose }: { network: string; r: Row; allowed: boolean; onClose: () => void }) {
  const x = r.exception
  return (
    <Dialog title={endpointOf(r)} open onClose={onClose}>
      <Facts
        rows={[
          ['Status', statusOf(r.status)[1]],
          ['Time', `${dateTime(r.time, 'date')}, ${dateTime(r.time, 'time')}`],
          ['Duration', number(r.microseconds / 1000, 'ms')],
          ['Attempts', String(r.attempts ?? 1)],
          ['Node', r.node],
          [
            'Error',
            errorOf(r) ||
              (r.status < 400 ? '–' : 'The application sent this response. Only its caller knows the text.'),
          ],
        ]}
      />
      {x && <Copyable label="The exception" text={[plain(x.message ?? x.type), ...placesOf(r)].join('\n    at ')} />}
      {x && !x.message && (
        <Notice tone="info">
          {allowed ? (
            <p>Members did not allow messages yet when this exception was thrown.</p>
          ) : (
            <p>
              The message is hidden, because it can hold private data. Members can{' '}
              <Link href={`/networks/${network}/proposals/new?action=set_js_runtime_options`}>allow messages</Link>.
            </p>
          )}
        </Notice>
      )}
      {!r.path && (
        <p className="muted">
          The node found no endpoint for this request. Its path can be private, so it is not kept.
        </p>
      )}
      <div className="row end">
        {r.path && (
          <Link
            className="button"
            href={`/networks/${network}/console?${new URLSearchParams({ endpoint: `${r.method} ${r.path}` })}`}
          >
            Call in the console
          </Link>
        )}
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}
