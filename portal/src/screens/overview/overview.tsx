import { useQuery } from '@tanstack/react-query'
import { Suspense } from 'react'
import { Link } from 'wouter'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import { lazyPage } from '../../app/lazy'
import {
  Address,
  Badge,
  EmptyState,
  Facts,
  Glyph,
  Loading,
  Panel,
  ReadState,
  Status,
  Time,
  Title,
  count,
  spaced,
} from '../../ui/ui'
import { originOf, useEndpoints } from '../../network/endpoints'
import { isLedger } from '../../network/kind'
import { QuorumLostNotice } from '../../network/quorum_lost'
import { RebootOutcome } from '../../network/reboot'
import type { PageProps } from '../../network/page'
import { OperationSteps } from '../../network/operation_steps'
import {
  certificateDays,
  kindWords,
  operationState,
  outage,
  paused,
  ready,
  readyWords,
  stale,
  stateOf,
} from '../../network/state'
import { isRoutineOperation } from '../../network/housekeeping'
import { Numbers } from './numbers'
import { Tasks } from './tasks'
import { TrustPanel } from './trust_panel'

const Checklist = lazyPage(() => import('../../start/checklist'), 'Checklist')
const TrustFilePanel = lazyPage(() => import('./trust_file'), 'TrustFilePanel')
const Connect = lazyPage(() => import('../../connect/panel'), 'Connect')
const Renewals = lazyPage(() => import('../../call/renewal'), 'Renewals')
const WhoCanRead = lazyPage(() => import('./who_can_read'), 'WhoCanRead')

// old is set while the state of the network cannot be read.
export function Overview({ n, trust, old }: PageProps & { old: boolean }) {
  const up = ready(n) > 0
  const proven = trust.state !== 'changed'
  const [tone, word] = old
    ? (['unknown', 'Unknown'] as const)
    : proven || stateOf(n)[0] !== 'healthy'
      ? stateOf(n)
      : (['attention', 'New identity'] as const)
  return (
    <>
      <Title crumb={<Link href="/networks">Networks</Link>} state={<Badge tone={tone}>{word}</Badge>}>
        {n.name}
      </Title>
      <QuorumLostNotice n={n} />
      <Suspense>{!old && proven && <Checklist key={n.name} n={n} trust={trust} />}</Suspense>
      <Suspense>{up && proven && <Renewals n={n} />}</Suspense>
      <Numbers n={n} old={old} />
      {n.operation && (
        <Panel title={<Link href={`/operations/${n.operation.id}`}>{kindWords(n.operation.kind)} is running</Link>}>
          <OperationSteps op={n.operation} />
        </Panel>
      )}
      <Tasks n={n} up={up && proven} old={old} />
      {proven ? (
        <>
          <div className="cols">
            <div className="stack wide">
              <Service n={n} up={up} old={old} />
              <Panel title="After a reboot" actions={<Link href={`/networks/${n.name}/recovery`}>Keepers</Link>}>
                <RebootOutcome n={n} old={old} />
              </Panel>
              <Suspense>
                <WhoCanRead n={n} up={up && !old} />
              </Suspense>
              <Recent n={n} />
            </div>
            <TrustPanel n={n} trust={trust} up={up} />
          </div>
          <Suspense>
            <TrustFilePanel n={n} trust={trust} />
            <Connect key={n.name} n={n} trust={trust} />
          </Suspense>
        </>
      ) : (
        <Recent n={n} />
      )}
    </>
  )
}

function Service({ n, up, old }: { n: api.Network; up: boolean; old: boolean }) {
  const info = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'info'],
    queryFn: () => api.node<{ serviceStatus?: string; status?: string }>(n.name, 'gov/service/info'),
    enabled: up,
  })
  const url = n.status.appUri ?? ''
  const days = certificateDays(n)
  const status = info.data?.body.serviceStatus ?? info.data?.body.status
  const root = useEndpoints(n).data?.['/'] as { GET?: unknown } | undefined
  const hasPage = !!root?.GET && !!originOf(n) && up && !outage(n)
  return (
    <Panel title="Service">
      <Facts
        rows={[
          [
            isLedger(n) ? 'Ledger' : 'Application',
            url ? <Address value={url} label="the address" /> : <span className="muted">not available</span>,
          ],
          [
            'Identity service',
            <Address
              value={n.status.identityServiceUri || `${location.origin}/ledgerIdentity/${n.name}`}
              label="the address of the identity service"
            />,
          ],
          [
            'Status',
            old || stale(n) ? (
              <span className="muted">not known</span>
            ) : paused(n) ? (
              <Status tone="stopped">Paused</Status>
            ) : outage(n) ? (
              <Status tone="failed">Not available</Status>
            ) : status && up && !info.error ? (
              spaced(status)
            ) : (
              <span className="muted">{!up ? 'no node responds' : info.error ? 'not known' : '…'}</span>
            ),
          ],
          ['Nodes', <Link href={`/networks/${n.name}/nodes`}>{old ? 'not known' : readyWords(n)}</Link>],
          ['Certificates', days === undefined ? '–' : `${count(days, 'day')} left`],
          [
            'Last backup',
            <Link href={`/networks/${n.name}/backups`}>
              <Time at={n.status.lastBackup?.at} />
            </Link>,
          ],
        ]}
      />
      {hasPage && (
        <p className="muted">
          <a href={`${originOf(n)}/app/`} target="_blank" rel="noreferrer">
            Open the application
          </a>
          . Your browser will warn of the network’s certificate: for real data,{' '}
          <Link href="/docs/develop/javascript#serve-a-web-page">serve the page yourself</Link>.
        </p>
      )}
    </Panel>
  )
}

// Recent lists what was done to the network last.
function Recent({ n }: { n: api.Network }) {
  const q = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'operations'],
    queryFn: () => api.operations(n.name),
  })
  const notable = q.data?.filter(o => !isRoutineOperation(o))
  return (
    <Panel title="Latest operations" actions={<Link href={`/networks/${n.name}/settings`}>All operations</Link>}>
      {q.isLoading && <Loading what="the operations" />}
      <ReadState q={q} />
      {notable?.length === 0 && (
        <EmptyState slim>{q.data?.length ? 'Only housekeeping.' : 'No operations.'}</EmptyState>
      )}
      <ul className="steps">
        {notable?.slice(0, 5).map(o => (
          <li key={o.id}>
            <Glyph tone={operationState(o)[0]} />
            <span className="body">
              <Link href={`/operations/${o.id}`}>{kindWords(o.kind)}</Link>{' '}
              <span className="muted">by {nameOf(o.requestedBy)}</span>
            </span>
            <span className="small muted">
              <Time at={o.startedAt} />
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
