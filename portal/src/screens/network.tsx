// The routes below /networks/NAME.
import { useQuery } from '@tanstack/react-query'
import { Suspense } from 'react'
import { Link, Route, Switch, useLocation } from 'wouter'
import * as api from '../api/portal'
import { Problem } from '../api/http'
import { Boundary } from '../app/boundary'
import { lazyPage } from '../app/lazy'
import { isLedger, lacks } from '../network/kind'
import type { PageProps } from '../network/page'
import { outage } from '../network/state'
import { Activation } from '../signing/activation'
import { NewKey } from '../trust/new_key'
import { Loading, Name, ProblemView, Title } from '../ui/ui'
import { Overview } from './overview/overview'
import { useTrust } from '../network/trust'
import { IdentityChanged } from '../trust/identity_changed'
import { Recognition } from '../trust/recognition'
import { Upkeep } from '../trust/upkeep'

const TrustPage = lazyPage(() => import('./trust/trust'), 'TrustPage')
const Nodes = lazyPage(() => import('./operate/nodes'), 'Nodes')
const Members = lazyPage(() => import('./governance/members'), 'Members')
const Proposals = lazyPage(() => import('./governance/proposals'), 'Proposals')
const NewProposal = lazyPage(() => import('./governance/new_proposal'), 'NewProposal')
const ProposalPage = lazyPage(() => import('./governance/proposal'), 'ProposalPage')
const AppPage = lazyPage(() => import('./application/app'), 'AppPage')
const Entries = lazyPage(() => import('./entries/entries'), 'Entries')
const LedgerUsers = lazyPage(() => import('./entries/users'), 'LedgerUsers')
const Console = lazyPage(() => import('./application/console'), 'Console')
const Requests = lazyPage(() => import('./application/requests'), 'Requests')
const Tables = lazyPage(() => import('./application/tables'), 'Tables')
const Access = lazyPage(() => import('./application/access'), 'Access')
const LedgerPage = lazyPage(() => import('./verify/ledger'), 'LedgerPage')
const Metrics = lazyPage(() => import('./monitor/metrics'), 'Metrics')
const Incidents = lazyPage(() => import('./monitor/incidents'), 'Incidents')
const IncidentPage = lazyPage(() => import('./monitor/incidents'), 'IncidentPage')
const Logs = lazyPage(() => import('./monitor/logs'), 'Logs')
const Backups = lazyPage(() => import('./operate/backups'), 'Backups')
const NotOffered = lazyPage(() => import('./operate/attached'), 'NotOffered')
const Deleted = lazyPage(() => import('./operate/deleted'), 'Deleted')
const Upgrades = lazyPage(() => import('./operate/upgrades'), 'Upgrades')
const Recovery = lazyPage(() => import('./recovery/recovery'), 'Recovery')
const KeeperStep = lazyPage(() => import('./recovery/keeper_step'), 'KeeperStep')
const NetworkSettings = lazyPage(() => import('./operate/network_settings'), 'NetworkSettings')

// These pages are the word of the managed service anyway, so they stay readable while a new key is not proven.
const REPORTED = [
  '',
  'nodes',
  'logs',
  'requests',
  'incidents',
  'metrics',
  'backups',
  'upgrades',
  'recovery',
  'settings',
]

export function NetworkPages({ name }: { name: string }) {
  const q = useQuery({
    queryKey: ['network', name.toLowerCase()],
    queryFn: () => api.network(name),
    refetchInterval: 5000,
  })
  const [path] = useLocation()
  const trust = useTrust(q.data)
  if (q.isLoading) return <Loading what={`network ${name}`} />
  if (!q.data) {
    const gone = q.error instanceof Problem && q.error.status === 404
    return gone ? (
      <Suspense fallback={<Loading what={`network ${name}`} />}>
        <Deleted name={name} />
      </Suspense>
    ) : (
      <>
        <Title>
          <Name>{name}</Name>
        </Title>
        <ProblemView error={q.error} retry={() => void q.refetch()} />
      </>
    )
  }
  const n = q.data
  const p: PageProps = { n, trust }
  const changed = trust.state === 'changed'
  const [, , , page = ''] = path.toLowerCase().split('/')
  const blocked = changed && !REPORTED.includes(page)
  const at = '/networks/:name'
  return (
    <Suspense fallback={<Loading what="the page" />}>
      {q.error ? <ProblemView error={q.error} retry={() => void q.refetch()} /> : null}
      <Activation key={n.name} {...p} />
      <NewKey {...p} />
      <Recognition key={`known ${n.name}`} {...p} />
      {changed && <IdentityChanged key={trust.current} {...p} />}
      <Upkeep {...p} />
      {n.attached && <KeeperStep key={`keeper ${n.name}`} {...p} asks={['', 'members', 'recovery'].includes(page)} />}
      {/* The work above goes on when a page fails. */}
      <Boundary path={path}>
        <Switch>
          {blocked && (
            <Route>
              <Title crumb={<Link href="/networks">Networks</Link>}>
                <Name>{n.name}</Name>
              </Title>
              {outage(n) && <p>The managed service reports that this network is down.</p>}
              <p className="prose">
                This page verifies or signs for the service, so it waits until the new identity is proven.{' '}
                {!n.attached && (
                  <>
                    You can read the <Link href={`/networks/${n.name}/logs`}>logs</Link>, nodes, incidents, metrics and
                    backups meanwhile.
                  </>
                )}
              </p>
            </Route>
          )}
          {lacks(n, page) && (
            <Route>
              <NotOffered {...p} page={page} />
            </Route>
          )}
          <Route path={at}>
            <Overview {...p} old={!!q.error} />
          </Route>
          <Route path={`${at}/trust`}>
            <TrustPage key={n.name} {...p} old={!!q.error} />
          </Route>
          <Route path={`${at}/nodes`}>
            <Nodes {...p} />
          </Route>
          <Route path={`${at}/members`}>
            <Members {...p} />
          </Route>
          <Route path={`${at}/proposals`}>
            <Proposals {...p} />
          </Route>
          <Route path={`${at}/proposals/new`}>
            <NewProposal {...p} />
          </Route>
          <Route path={`${at}/proposals/:id`}>{r => <ProposalPage {...p} id={r.id} />}</Route>
          {isLedger(n) ? (
            <Route path={`${at}/entries`}>
              <Entries key={n.name} {...p} />
            </Route>
          ) : (
            <Route path={`${at}/app`}>
              <AppPage {...p} />
            </Route>
          )}
          <Route path={`${at}/console`}>
            <Console key={n.name} {...p} />
          </Route>
          <Route path={`${at}/requests`}>
            <Requests key={n.name} {...p} />
          </Route>
          <Route path={`${at}/tables`}>
            <Tables key={n.name} {...p} />
          </Route>
          <Route path={`${at}/access`}>
            <Access {...p} ledgerUsers={<LedgerUsers key={n.name} {...p} />} />
          </Route>
          <Route path={`${at}/ledger/:txid?`}>{r => <LedgerPage {...p} txid={r.txid} />}</Route>
          <Route path={`${at}/metrics`}>
            <Metrics {...p} />
          </Route>
          <Route path={`${at}/incidents`}>
            <Incidents {...p} />
          </Route>
          <Route path={`${at}/incidents/:id`}>{r => <IncidentPage {...p} id={r.id} />}</Route>
          <Route path={`${at}/logs`}>
            <Logs {...p} />
          </Route>
          <Route path={`${at}/backups`}>
            <Backups {...p} />
          </Route>
          <Route path={`${at}/upgrades`}>
            <Upgrades {...p} />
          </Route>
          <Route path={`${at}/recovery`}>
            <Recovery {...p} old={!!q.error} />
          </Route>
          <Route path={`${at}/settings`}>
            <NetworkSettings {...p} />
          </Route>
          <Route>
            <Title>Page not found</Title>
            <p>
              <Link href={`/networks/${n.name}`}>
                Back to <Name>{n.name}</Name>
              </Link>
            </p>
          </Route>
        </Switch>
      </Boundary>
    </Suspense>
  )
}
