import { useQuery } from '@tanstack/react-query'
import { Suspense, useMemo, useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import { Problem } from '../../api/http'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import { lazyPage } from '../../app/lazy'
import { addressOf } from '../../app/places'
import {
  Button,
  EmptyState,
  Icon,
  Loading,
  Name,
  Panel,
  ProblemView,
  Search,
  Table,
  Title,
  compareText,
  count,
} from '../../ui/ui'
import { isLedger, kindOf } from '../../network/kind'
import { CreateLink } from '../../network/rights'
import {
  type Attention,
  TaskGlyph,
  attention,
  certificateDays,
  readyWords,
  stateOf,
  taskKey,
} from '../../network/state'

const AttachDialog = lazyPage(() => import('../../network/attach'), 'AttachDialog')
const DeletedNetworks = lazyPage(() => import('./deleted_networks'), 'DeletedNetworks')

const order = ['failed', 'attention', 'unknown', 'working', 'stopped', 'healthy']

const TASKS_SHOWN = 8

// rank puts the networks in the worst state first, each with the words that the filter searches.
const rank = (networks: api.Network[]) =>
  networks
    .map(n => {
      const [tone, state] = stateOf(n)
      return { n, place: order.indexOf(tone), words: `${n.name} ${n.group} ${state} ${n.kind ?? ''}`.toLowerCase() }
    })
    .sort((a, b) => a.place - b.place || compareText(a.n.name, b.n.name))

function openVotes(n: api.Network): Attention[] {
  if (!n.openProposals) return []
  return [
    {
      kind: 'vote',
      tone: 'attention',
      text: `Members vote on ${count(n.openProposals, 'proposal')}`,
      to: addressOf(n.name, 'proposals'),
      action: 'Proposals',
    },
  ]
}

export function Networks() {
  const q = useQuery({ queryKey: ['summary'], queryFn: api.summary, refetchInterval: 15e3 })
  const [, go] = useLocation()
  const filter = new URLSearchParams(useSearch()).get('q') ?? ''
  const [attaching, setAttaching] = useState(false)
  const all = q.data?.networks ?? []
  const ranked = useMemo(() => rank(q.data?.networks ?? []), [q.data])
  const shown = ranked.filter(r => r.words.includes(filter.toLowerCase())).map(r => r.n)
  const waits = shown
    .flatMap(n => [...attention(n), ...openVotes(n)].map(a => ({ n, a })))
    .filter(({ a }) => !['HistoryErased', 'BackupOffServer'].includes(a.kind ?? '')) // they last, so only the overview has them
  const tasks = waits.map(w => w.a)
  const hasNoRole = q.error instanceof Problem && q.error.status === 403
  const refusal = q.data?.refused.write
  return (
    <>
      <Title
        actions={
          !hasNoRole &&
          !all[0]?.personal && (
            <>
              {q.data?.mayAttach && <Button onPress={() => setAttaching(true)}>Attach a service</Button>}
              <CreateLink href="/new-network" why={refusal}>
                <Icon name="add" />
                Create network
              </CreateLink>
            </>
          )
        }
      >
        Networks
      </Title>
      {q.isLoading && <Loading what="the list of networks" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && !all.length && (
        <div className="panel">
          <EmptyState
            icon="networks"
            title="No networks"
            action={
              <CreateLink href="/new-network" why={refusal}>
                <Icon name="add" />
                Create a network
              </CreateLink>
            }
            cli={commands.createNetwork({ group: 'default', name: 'bank' })}
          >
            A network is a group of nodes, usually three, that keep one ledger and run one service.
          </EmptyState>
        </div>
      )}
      {waits.length > 0 && (
        <Panel title="To do">
          <ul className="steps">
            {waits.slice(0, TASKS_SHOWN).map(({ n, a }, i) => (
              <li key={taskKey(tasks, i)}>
                <TaskGlyph task={a} />
                <span className="body">
                  <b>
                    <Name>{n.name}</Name>:
                  </b>{' '}
                  {a.text}
                </span>
                {a.to && <Link href={a.to}>{a.action}</Link>}
              </li>
            ))}
          </ul>
          {waits.length > TASKS_SHOWN && (
            <p className="muted">
              And {count(waits.length - TASKS_SHOWN, 'more task')}. Filter the networks to see them.
            </p>
          )}
        </Panel>
      )}
      {all.length > 0 && (
        <>
          <Search
            label="Filter by name, group or state"
            value={filter}
            onChange={v => go(`/networks${v ? `?q=${encodeURIComponent(v)}` : ''}`, { replace: true })}
          />
          <section className="panel flush" aria-label="All networks">
            <Table
              label="Networks"
              rows={shown}
              id={n => n.resourceId}
              href={n => addressOf(n.name, '')}
              empty={
                <EmptyState slim action={<Button onPress={() => go('/networks')}>Clear filter</Button>}>
                  No matching networks.
                </EmptyState>
              }
              columns={[
                { kind: 'name', name: 'Name', value: n => n.name },
                { kind: 'status', name: 'State', value: stateOf, width: 170 },
                { kind: 'text', name: 'Kind', value: kindOf, hidden: !all.some(n => isLedger(n) || n.attached) },
                { kind: 'text', name: 'Nodes', value: readyWords },
                { kind: 'time', name: 'Last backup', value: n => n.status.lastBackup?.at, bare: true },
                { kind: 'text', name: 'Certificate', cell: n => <CertificateDays n={n} />, extra: true },
                {
                  kind: 'text',
                  name: 'Group',
                  exact: true,
                  value: n => n.group,
                  extra: true,
                  hidden: new Set(all.map(n => n.group)).size < 2,
                },
                {
                  kind: 'text',
                  name: 'Release',
                  cell: n => (
                    <span className="clip" title={n.status.release}>
                      {n.status.release ?? '–'}
                    </span>
                  ),
                  extra: true,
                },
              ]}
            />
          </section>
        </>
      )}
      <Suspense>{attaching && <AttachDialog onClose={() => setAttaching(false)} />}</Suspense>
      <Suspense>{q.data && <DeletedNetworks present={all.map(n => n.name)} />}</Suspense>
    </>
  )
}

function CertificateDays({ n }: { n: api.Network }) {
  const days = certificateDays(n)
  return days === undefined ? (
    <span className="muted">none</span>
  ) : (
    <span className={days < 8 ? 's-attention' : ''}>{count(days, 'day')} left</span>
  )
}
