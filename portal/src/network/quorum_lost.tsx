// What other pages show of a lost quorum, and of past incidents.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import * as api from '../api/portal'
import { Badge, EmptyState, Notice, Panel, ReadState, Table } from '../ui/ui'
import { quorumLost } from './state'

// QuorumLostNotice leads to the page that says what to do while nothing can be committed.
export function QuorumLostNotice({ n }: { n: api.Network }) {
  const why = quorumLost(n)
  if (!why || n.attached) return null
  return (
    <Notice
      tone="failed"
      actions={
        <Link className="button danger primary" href={`/networks/${n.name}/recovery`}>
          Recover the network
        </Link>
      }
    >
      <p>
        <b>Too few nodes are left</b>
      </p>
      <p>
        {why[0]!.toUpperCase() + why.slice(1)}. Writes fail until enough nodes return, or until you recover the network.
      </p>
    </Notice>
  )
}

// RecentIncidents lists the last periods in which the network lacked nodes.
export function RecentIncidents({ n }: { n: api.Network }) {
  const q = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'incidents'],
    queryFn: () => api.incidents(n),
    refetchInterval: 10000,
  })
  const at = `/networks/${n.name}/incidents`
  return (
    <Panel flush title="Incidents" actions={<Link href={at}>All incidents</Link>}>
      {q.data && <ReadState q={q} />}
      <Table
        label="Incidents"
        rows={(q.data ?? []).slice(0, 3)}
        id={i => String(i.id)}
        href={i => `${at}/${i.id}`}
        empty={
          <EmptyState slim>
            {q.error && !q.data
              ? 'The incidents cannot be read.'
              : q.data
                ? 'This network has never lost a node.'
                : 'Reading the incidents…'}
          </EmptyState>
        }
        columns={[
          {
            kind: 'name',
            name: 'What',
            words: true,
            value: i => `Lost ${i.nodes.map(s => `node ${s.ordinal}`).join(' and ')}`,
          },
          { kind: 'time', name: 'Began', value: i => i.beganAt },
          {
            kind: 'text',
            name: 'State',
            cell: i => <Badge tone={i.endedAt ? 'healthy' : 'failed'}>{i.endedAt ? 'Resolved' : 'Ongoing'}</Badge>,
          },
        ]}
      />
    </Panel>
  )
}
