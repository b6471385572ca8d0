import { useQuery } from '@tanstack/react-query'
import { Suspense, lazy } from 'react'
import { Link, Route, Switch, useLocation } from 'wouter'
import * as api from '../api/portal'
import { Problem } from '../api/http'
import { Loading, ProblemView, Title } from '../ui/ui'
import { Overview } from './overview/overview'
import { Changed, useTrust, type Trust } from '../network/trust'

const page = <K extends string>(load: () => Promise<Record<K, React.ComponentType<never>>>, name: K) =>
  lazy(async () => ({ default: (await load())[name] as React.ComponentType<Record<string, unknown>> }))

const Nodes = page(() => import('./operate/nodes'), 'Nodes')
const Members = page(() => import('./governance/members'), 'Members')
const Proposals = page(() => import('./governance/proposals'), 'Proposals')
const NewProposal = page(() => import('./governance/new_proposal'), 'NewProposal')
const ProposalPage = page(() => import('./governance/proposal'), 'ProposalPage')
const AppPage = page(() => import('./application/app'), 'AppPage')
const Console = page(() => import('./application/console'), 'Console')
const Requests = page(() => import('./application/requests'), 'Requests')
const Tables = page(() => import('./application/tables'), 'Tables')
const Access = page(() => import('./application/access'), 'Access')
const LedgerPage = page(() => import('./verify/ledger'), 'LedgerPage')
const Metrics = page(() => import('./monitor/metrics'), 'Metrics')
const Incidents = page(() => import('./monitor/incidents'), 'Incidents')
const IncidentPage = page(() => import('./monitor/incidents'), 'IncidentPage')
const Logs = page(() => import('./monitor/logs'), 'Logs')
const Backups = page(() => import('./operate/backups'), 'Backups')
const Upgrades = page(() => import('./operate/upgrades'), 'Upgrades')
const Recovery = page(() => import('./recovery/recovery'), 'Recovery')
const NetworkSettings = page(() => import('./operate/network_settings'), 'NetworkSettings')

export interface PageProps {
  n: api.Network
  trust: Trust
}

export const useNetwork = (name: string) =>
  useQuery({ queryKey: ['network', name.toLowerCase()], queryFn: () => api.network(name), refetchInterval: 5000 })

export function NetworkPages({ name }: { name: string }) {
  const q = useNetwork(name)
  const [path] = useLocation()
  const trust = useTrust(q.data)
  if (q.isLoading) return <Loading what={`network ${name}`} />
  if (!q.data) {
    const gone = q.error instanceof Problem && q.error.status === 404
    return gone ? (
      <>
        <Title crumb={<Link href="/networks">Networks</Link>}>{name}</Title>
        <p>
          No network has this name. If it was deleted, <Link href="/activity">Activity</Link> shows by whom.
        </p>
      </>
    ) : (
      <>
        <Title>{name}</Title>
        <ProblemView error={q.error} retry={() => void q.refetch()} />
      </>
    )
  }
  const n = q.data
  // The page Recovery shows the change among its steps.
  if (trust.state === 'changed' && !path.toLowerCase().endsWith('/recovery')) {
    return (
      <>
        <Title crumb={<Link href="/networks">Networks</Link>}>{n.name}</Title>
        <Changed n={n} trust={trust} />
      </>
    )
  }
  const p: PageProps = { n, trust }
  const at = '/networks/:name'
  return (
    <Suspense fallback={<Loading what="the page" />}>
      {q.error ? <ProblemView error={q.error} retry={() => void q.refetch()} /> : null}
      <Switch>
        <Route path={at}>
          <Overview {...p} />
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
        <Route path={`${at}/app`}>
          <AppPage {...p} />
        </Route>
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
          <Access {...p} />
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
          <Recovery {...p} />
        </Route>
        <Route path={`${at}/settings`}>
          <NetworkSettings {...p} />
        </Route>
        <Route>
          <Title>Page not found</Title>
          <p>
            <Link href={`/networks/${n.name}`}>Back to {n.name}</Link>
          </p>
        </Route>
      </Switch>
    </Suspense>
  )
}

export function Crumb({ n }: { n: api.Network }) {
  return (
    <>
      <Link href="/networks">Networks</Link> / <Link href={`/networks/${n.name}`}>{n.name}</Link>
    </>
  )
}
