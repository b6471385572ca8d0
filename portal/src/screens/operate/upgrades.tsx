import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import { releases, type Release } from '../../api/running'
import { upgrade } from '../../intents'
import {
  Badge,
  EmptyState,
  Facts,
  Loading,
  Notice,
  Panel,
  ProblemView,
  Table,
  Title,
  plain,
  type Tone,
} from '../../ui/ui'
import { Act } from '../../network/act'
import { Crumb, type PageProps } from '../../network/page'

export function Upgrades({ n }: PageProps) {
  const key = ['network', n.name.toLowerCase()]
  const [shown, setShown] = useState('')
  const ops = useQuery({ queryKey: [...key, 'operations'], queryFn: () => api.operations(n.name) })
  const list = useQuery({ queryKey: [...key, 'releases', n.status.release], queryFn: () => releases(n.name) })
  const past = (ops.data ?? []).filter(o => o.kind === 'upgrade')
  const nodes = (n.status.nodes ?? []).filter(s => s.role !== 'Retired')
  const kinds = [...new Set(nodes.map(s => s.release ?? ''))]
  const newer = (list.data ?? []).filter(r => r.newer)
  const own = (r: Release) => r.name === n.status.release
  const state = (r: Release): [Tone, string] =>
    own(r) ? ['healthy', 'Runs here'] : r.newer ? ['stopped', 'Newer'] : ['stopped', 'Older']
  const start = (r: Release, primary?: boolean) => (
    <Act
      primary={primary}
      intent={upgrade(n, r.name)}
      why={n.operation ? 'An operation is running.' : undefined}
      confirm={
        <>
          <p>
            From {n.status.release} to {r.name}. Nodes are replaced one after the other, the primary last. The service
            stays available; clients may have to retry requests.
          </p>
          <p>
            {n.upgradeStrategy === 'Supervised'
              ? 'Members vote for the code of the release first.'
              : 'The operator member allows the code of the release, if the constitution lets it.'}{' '}
            At the end, the join policy no longer allows the old code. After that, a return needs a vote.
          </p>
        </>
      }
    >
      {r.newer ? 'Upgrade' : 'Go back'}
    </Act>
  )
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        state={
          newer.length ? (
            <Badge tone="stopped">New release</Badge>
          ) : list.data ? (
            <Badge tone="healthy">Up to date</Badge>
          ) : undefined
        }
      >
        Upgrades
      </Title>
      {newer[0] && (
        <Notice tone="info" actions={start(newer[0], true)}>
          <p>
            <b>{newer[0].name}</b> is available. This network runs {n.status.release}.
          </p>
        </Notice>
      )}
      {kinds.length > 1 && (
        <Notice tone={n.operation?.kind === 'upgrade' ? 'working' : 'attention'}>
          The nodes run {kinds.length} releases: {kinds.join(', ')}. An upgrade is not complete.
        </Notice>
      )}
      <Panel flush title="Releases">
        {list.isLoading && <Loading what="the releases" />}
        {list.error && (
          <div className="pad">
            <ProblemView error={list.error} retry={() => void list.refetch()} />
          </div>
        )}
        {list.data && (
          <Table
            label="Releases"
            rows={list.data}
            id={r => r.name}
            empty={
              <EmptyState slim>
                This service does not list its releases. Nodes run {n.status.release ?? 'an unknown one'}.
              </EmptyState>
            }
            columns={[
              {
                kind: 'name',
                name: 'Release',
                value: r => r.name,
                cell: r => (
                  <>
                    {r.notes ? (
                      <details
                        open={shown === r.name}
                        onToggle={e => (e.target as HTMLDetailsElement).open && setShown(r.name)}
                      >
                        <summary className="small">What changes</summary>
                        <p className="notes">{plain(r.notes)}</p>
                      </details>
                    ) : null}
                  </>
                ),
              },
              { kind: 'status', name: 'State', value: state },
              { kind: 'time', name: 'Added', value: r => r.addedAt, extra: true },
              { kind: 'identifier', name: 'Binary', value: r => r.digest, folded: true },
              { kind: 'actions', name: 'Actions', cell: r => !own(r) && start(r) },
            ]}
          />
        )}
      </Panel>
      <Panel title="This network">
        <Facts
          rows={[
            ['Release', n.status.release ?? '–'],
            [
              'Who allows new code',
              n.upgradeStrategy === 'Supervised'
                ? 'members, by a vote for each release'
                : 'the operator member, if the constitution lets it',
            ],
          ]}
        />
      </Panel>
      <Panel flush title="Past upgrades">
        {ops.isLoading && <Loading what="the operations" />}
        {ops.error && <ProblemView error={ops.error} retry={() => void ops.refetch()} />}
        {ops.data && (
          <Table
            label="Past upgrades"
            rows={past}
            id={o => o.id}
            href={o => `/operations/${o.id}`}
            empty={<EmptyState slim>This network has never been upgraded.</EmptyState>}
            columns={[
              { kind: 'name', name: 'Upgrade', words: true, value: () => 'Upgrade' },
              {
                kind: 'status',
                name: 'State',
                value: o => [
                  o.status === 'Succeeded' ? 'healthy' : o.ended ? 'failed' : 'working',
                  o.status === 'Canceled' ? 'Cancelled' : o.status,
                ],
              },
              { kind: 'time', name: 'Started', value: o => o.startedAt },
              { kind: 'text', name: 'By', exact: true, value: o => nameOf(o.requestedBy), extra: true },
            ]}
          />
        )}
      </Panel>
    </>
  )
}
