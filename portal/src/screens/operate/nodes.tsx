import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as api from '../../api/portal'
import { replaceNode, scale } from '../../intents'
import {
  Choices,
  EmptyState,
  Facts,
  Identifier,
  Notice,
  Panel,
  ReadState,
  Table,
  Title,
  count,
  number,
  type Tone,
} from '../../ui/ui'
import { Act } from '../../network/act'
import { RecentIncidents, QuorumLostNotice } from '../../network/quorum_lost'
import { Crumb, type PageProps } from '../../network/page'
import { quorumLost, ready, silence, readyWords, stale } from '../../network/state'

// whyNotReplaceable returns the reason why a node cannot be replaced now, or ''.
export function whyNotReplaceable(n: api.Network, s: api.NodeStatus): string {
  const voters = (n.status.nodes ?? []).filter(x => x.role === 'Primary' || x.role === 'Backup')
  const up = voters.filter(x => x.health === 'Ok').length
  const quorum = Math.floor(voters.length / 2) + 1
  if (quorumLost(n)) return 'Too few nodes are left. Recover the network first.'
  if (n.operation) return 'An operation is running.'
  if (s.health === 'Ok' && s.role !== 'Reader' && up - 1 < quorum && voters.length > 1)
    return `Only ${up} of ${voters.length} nodes respond, and ${quorum} are needed. Wait until the others respond.`
  return ''
}

// hasOnlyCopy has the rule of the server, in internal/managed/model/only_copy.go.
export function hasOnlyCopy(n: api.Network, s: api.NodeStatus): boolean {
  const from = s.ledgerFrom ?? 0
  const others = (n.status.nodes ?? []).filter(x => x.ordinal !== s.ordinal)
  const staying = others.filter(x => x.health === 'Ok' && x.role !== 'Retired')
  const stuck = !!n.status.conditions?.some(c => c.type === 'LedgerWhole' && c.reason === 'Missing')
  const isShared = staying.some(x => !!x.ledgerFrom && x.ledgerFrom <= from)
  return stuck && s.health === 'Ok' && from > 0 && others.length > 0 && !isShared
}

function Replace({ n, s }: { n: api.Network; s: api.NodeStatus }) {
  const onlyCopy = hasOnlyCopy(n, s)
  return (
    <Act
      intent={replaceNode(n, s.ordinal, onlyCopy)}
      why={whyNotReplaceable(n, s) || undefined}
      type={onlyCopy ? `node ${s.ordinal}` : undefined}
      confirm={
        <>
          <p>
            A new node joins and copies the ledger. Then node {s.ordinal} retires. Its files are deleted once the other
            nodes have all its transactions.{' '}
            {s.role === 'Primary' && 'It is the primary, so another node becomes primary.'}
          </p>
          {onlyCopy && (
            <Notice tone="attention">
              This node has the only copy of some transactions, and the other nodes have failed to fetch them. Once it
              has retired, nobody can read them until another node has them. Look at the nodes’ logs first.
            </Notice>
          )}
        </>
      }
    >
      Replace
    </Act>
  )
}

const roles: Record<string, string> = {
  Backup: 'Follower',
  Reader: 'Read replica',
  Learner: 'Catching up',
  Pending: 'Joining',
  None: '–',
}

const nameOf = (s: api.NodeStatus) => (s.seat ? `Seat ${s.seat}` : `Node ${s.ordinal}`)

const roleOf = (s: api.NodeStatus) =>
  s.role === 'Primary' && s.health !== 'Ok' ? 'Was primary' : (roles[s.role ?? 'None'] ?? s.role)

function healthOf(s: api.NodeStatus): [Tone, string] {
  if (s.health === 'Ok' && s.ledgerDamaged) return ['failed', 'Ledger damaged']
  if (s.health === 'Ok') return ['healthy', 'Healthy']
  if (s.health === 'NeedsReplacement') return ['failed', 'Needs replacement']
  return s.role === 'Pending' ? ['working', 'Starting'] : ['unknown', 'No response']
}

interface Consensus {
  current_view: number
  primary_id?: string
  acks?: Record<string, { seqno: number; last_received_ms: number }>
}

function Scale({ n }: { n: api.Network }) {
  const [nodes, setNodes] = useState(String(n.nodeCount))
  return (
    <Panel title="Number of nodes">
      <Choices
        label="Nodes"
        value={nodes}
        onChange={setNodes}
        options={[1, 3, 5, 7, 9].map(c => ({
          value: String(c),
          name: String(c),
          text: c === 1 ? 'tolerates no loss' : `tolerates the loss of ${(c - 1) / 2}`,
        }))}
      />
      <div className="row">
        <Act
          primary
          intent={scale(n, Number(nodes))}
          why={
            n.operation
              ? 'An operation is running.'
              : Number(nodes) === n.nodeCount
                ? `The network has ${nodes} already.`
                : undefined
          }
          confirm={
            <p>
              From {n.nodeCount} to {nodes} nodes.{' '}
              {Number(nodes) < n.nodeCount
                ? 'The surplus nodes retire one after the other. No committed write is lost.'
                : 'Each new node joins, copies the ledger, and then takes part in consensus.'}
            </p>
          }
        >
          Scale
        </Act>
      </div>
    </Panel>
  )
}

export function Nodes({ n }: PageProps) {
  const up = ready(n) > 0
  const q = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'consensus'],
    enabled: up,
    refetchInterval: 3000,
    queryFn: async () => (await api.node<{ details: Consensus }>(n.name, 'node/consensus', 'primary')).body.details,
  })
  const consensus = q.data
  const all = n.status.nodes ?? []
  const shown = all.filter(s => s.role !== 'Retired')
  const retired = all.filter(s => s.role === 'Retired')
  const voters = shown.filter(s => s.role === 'Primary' || s.role === 'Backup').length
  const tip = Math.max(0, ...all.map(s => s.seqno ?? 0))
  const primary = shown.find(s => s.nodeId === consensus?.primary_id)
  const heard = (s: api.NodeStatus) => consensus?.acks?.[s.nodeId ?? '']?.last_received_ms
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Nodes</Title>
      <QuorumLostNotice n={n} />
      <Panel flush title={stale(n) ? 'State unknown' : readyWords(n)}>
        <Table
          label="Nodes"
          rows={shown}
          id={s => String(s.ordinal)}
          empty={<EmptyState slim>No nodes. They start when the network is created or resumed.</EmptyState>}
          columns={[
            {
              kind: 'name',
              name: 'Node',
              words: true,
              value: nameOf,
              cell: s => (s.reason && s.health !== 'Ok' ? <div className="small muted">{s.reason}</div> : null),
              width: 130,
            },
            { kind: 'status', name: 'State', value: healthOf, width: 150 },
            { kind: 'text', name: 'Role', value: roleOf, width: 120 },
            {
              kind: 'text',
              name: 'Transaction',
              width: 130,
              cell: s =>
                s.seqno ? (
                  <span title={tip > s.seqno ? `${tip - s.seqno} behind the newest` : undefined}>
                    {s.view}.{s.seqno}
                    {tip - s.seqno > 100 && <span className="muted"> −{number(tip - s.seqno)}</span>}
                  </span>
                ) : (
                  '–'
                ),
            },
            { kind: 'text', name: 'Zone', exact: true, value: s => s.zone, hidden: shown.every(s => !s.zone) },
            { kind: 'identifier', name: 'Host', value: s => s.host, hidden: shown.every(s => !s.host) },
            { kind: 'identifier', name: 'Node ID', value: s => s.nodeId, folded: true },
            {
              kind: 'text',
              name: 'Address',
              exact: true,
              cell: s => <span className="mono">{s.address || '–'}</span>,
              width: 150,
              extra: true,
            },
            {
              kind: 'time',
              name: 'Certificate until',
              value: s => s.certificateNotAfter,
              only: 'date',
              bare: true,
              none: '–',
              extra: true,
            },
            {
              kind: 'actions',
              name: 'Actions',
              width: 110,
              cell: s => <Replace n={n} s={s} />,
              hidden: !!n.attached,
            },
          ]}
        />
        {retired.length > 0 && (
          <details className="inset">
            <summary>{retired.length} retired</summary>
            <ul className="tight">
              {retired.map(s => (
                <li key={s.ordinal}>
                  Node {s.ordinal} <Identifier value={s.nodeId} label="the node ID" />
                </li>
              ))}
            </ul>
          </details>
        )}
      </Panel>
      <div className="cols">
        {!n.attached && <Scale n={n} />}
        <Panel title="Consensus">
          <ReadState q={q} off={silence(n)} />
          {consensus ? (
            <Facts
              rows={[
                ['Primary', `${primary ? nameOf(primary) : 'Node –'}, elected in view ${consensus.current_view}`],
                [
                  'To commit',
                  voters > 1
                    ? `${Math.floor(voters / 2) + 1} of ${voters} nodes must store a write`
                    : 'the only node must store a write',
                ],
                ...shown
                  .filter(s => up && !q.error && heard(s) !== undefined)
                  .map((s): [string, string] => [nameOf(s), `responded to the primary ${number(heard(s), 'ms')} ago`]),
              ]}
            />
          ) : (
            <EmptyState slim>
              {up ? 'Waiting for the primary…' : `No node responds. ${count(shown.length, 'node')} should run.`}
            </EmptyState>
          )}
        </Panel>
      </div>
      {!n.attached && <RecentIncidents n={n} />}
    </>
  )
}
