import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link, Redirect, useSearch } from 'wouter'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import { cancel } from '../../intents'
import { OperationSteps } from '../../network/operation_steps'
import { WaitingNotice } from '../../network/state'
import {
  Badge,
  Button,
  Cli,
  DateTime,
  EmptyState,
  Facts,
  Identifier,
  Loading,
  Notice,
  Panel,
  ProblemView,
  Title,
  duration,
  plain,
  type Tone,
} from '../../ui/ui'

const titles: Record<string, string> = {
  create: 'Create',
  update: 'Change',
  delete: 'Delete',
  backup: 'Back up',
  restore: 'Restore',
  upgrade: 'Upgrade',
  renew: 'Renew the certificates of',
  recover: 'Recover',
  rehearse: 'Rehearse a restore of',
  replace: 'Replace a node of',
}
const states: Record<string, [Tone, string]> = {
  Succeeded: ['healthy', 'Succeeded'],
  Failed: ['failed', 'Failed'],
  Canceled: ['stopped', 'Cancelled'],
}

// nextPage is where the user who has started a creation or a restore has something to do, if it is time.
function nextPage(op: api.Operation, n: api.Network): string | undefined {
  const waits = n.status.conditions?.find(c => c.type === 'WaitingForMembers' && c.status === 'True')
  if (op.status !== 'Succeeded' && !waits?.reason?.startsWith('Recovery')) return undefined
  return `/networks/${n.name}${op.kind === 'restore' ? '/recovery?propose' : ''}`
}

export function OperationPage({ id }: { id: string }) {
  const q = useQuery({
    queryKey: ['operation', id],
    queryFn: () => api.operation(id),
    refetchInterval: s => (s.state.data?.ended ? false : 2000),
  })
  const name =
    q.data && (!q.data.ended || q.data.status === 'Succeeded') && q.data.kind !== 'delete' ? q.data.network.name : ''
  const network = useQuery({
    queryKey: ['network', name.toLowerCase()],
    queryFn: () => api.network(name),
    enabled: !!name,
    refetchInterval: 5000,
  })
  const [problem, setProblem] = useState<unknown>()
  const leadsOn = new URLSearchParams(useSearch()).has('continue')
  if (q.isLoading) return <Loading what="the operation" />
  if (!q.data)
    return (
      <>
        <Title>Operation</Title>
        <ProblemView error={q.error} retry={() => void q.refetch()} />
      </>
    )
  const op = q.data
  // Cached data can be of a deleted network with this name, whose identity the next page would pin.
  const next = leadsOn && network.isFetchedAfterMount && network.isSuccess && nextPage(op, network.data)
  if (next) return <Redirect to={next} replace />
  const [tone, text] = op.ended
    ? (states[op.status] ?? ['failed', op.status])
    : ['working' as Tone, op.cancelRequested ? 'Cancelling' : 'Running']
  const intent = cancel(op.id)
  const took = (Date.parse(op.endedAt ?? '') - Date.parse(op.startedAt)) / 1000
  return (
    <>
      <Title
        crumb={<Link href={`/networks/${op.network.name}`}>{op.network.name}</Link>}
        state={<Badge tone={tone}>{text}</Badge>}
        actions={
          !op.ended && (
            <Button
              disabled={op.cancelRequested}
              why={network.data?.refused?.operate}
              onPress={() =>
                void api.arm(intent.method, intent.path.replace('LOCAL', 'local')).then(() => q.refetch(), setProblem)
              }
            >
              {op.cancelRequested ? 'Cancelling…' : 'Cancel'}
            </Button>
          )
        }
      >
        {titles[op.kind] ?? op.kind} {op.network.name}
      </Title>
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {problem !== undefined && <ProblemView error={problem} />}
      {op.error && (
        <Notice tone="failed">
          <p>
            <b>{plain(op.error.message)}</b>
          </p>
          <p className="small muted">{op.error.code}</p>
        </Notice>
      )}
      {name && network.data && <WaitingNotice n={network.data} />}
      {op.ended && op.status === 'Succeeded' && (
        <Notice
          tone="healthy"
          actions={
            op.kind === 'delete' ? (
              <Link className="button" href={`/networks/${op.network.name}`}>
                Its backups
              </Link>
            ) : (
              <>
                {op.kind === 'backup' && (
                  <Link className="button" href={`/networks/${op.network.name}/backups`}>
                    All backups
                  </Link>
                )}
                <Link className="button primary" href={`/networks/${op.network.name}`}>
                  Open {op.network.name}
                </Link>
              </>
            )
          }
        >
          {op.message || 'Done.'}
        </Notice>
      )}
      <div className="cols wide-left">
        <Panel title="Steps">
          {op.ended && !op.steps?.length ? <EmptyState slim>No steps.</EmptyState> : <OperationSteps op={op} />}
        </Panel>
        <Panel title="Details">
          <Facts
            rows={[
              ['Started', <DateTime key="at" at={op.startedAt} />],
              ['Took', op.ended && took >= 0 ? duration(took) : '–'],
              ['Requested by', nameOf(op.requestedBy)],
              ['Operation', <Identifier key="id" value={op.id} label="the operation's ID" />],
            ]}
          />
        </Panel>
      </div>
      <details className="how">
        <summary>On the command line</summary>
        <div className="stack">
          <Cli line={commands.showOperation(op.id)} />
          <Cli line={intent.cli} />
        </div>
      </details>
      {!op.ended && (
        <p className="small muted">
          You can close this page. The managed service continues the operation, also after a restart.
        </p>
      )}
    </>
  )
}
