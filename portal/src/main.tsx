import { QueryClientProvider, useQuery } from '@tanstack/react-query'
import { StrictMode, Suspense, useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { Redirect, Route, Router, Switch, useLocation } from 'wouter'
import './styles.css'
import './verify/served'
import { Problem } from './api/http'
import * as api from './api/portal'
import { applyAppearance } from './app/appearance'
import { stopListening, listen, queries } from './api/live'
import { Boundary } from './app/boundary'
import { lazyPage } from './app/lazy'
import { keepPresses } from './app/presses'
import { Shell } from './app/shell'
import { allowTranslation } from './app/translation'
import { watchTabs } from './crypto/unlocked'
import { Loading, ProblemView, Title } from './ui/ui'

const SignIn = lazyPage(() => import('./screens/access/sign_in'), 'SignIn')
const Networks = lazyPage(() => import('./screens/networks/networks'), 'Networks')
const Wizard = lazyPage(() => import('./screens/networks/wizard'), 'Wizard')
const OperationPage = lazyPage(() => import('./screens/operate/operation'), 'OperationPage')
const NetworkPages = lazyPage(() => import('./screens/network'), 'NetworkPages')
const Alerts = lazyPage(() => import('./screens/monitor/alerts'), 'Alerts')
const Activity = lazyPage(() => import('./screens/monitor/activity'), 'Activity')
const People = lazyPage(() => import('./screens/access/people'), 'People')
const Invite = lazyPage(() => import('./screens/access/invite'), 'Invite')
const Keys = lazyPage(() => import('./screens/access/keys'), 'Keys')
const Settings = lazyPage(() => import('./screens/access/settings'), 'Settings')
const DocsPage = lazyPage(() => import('./screens/docs'), 'DocsPage')
const VerifyReceipt = lazyPage(() => import('./screens/verify/receipt'), 'VerifyReceipt')
const VerifyLedger = lazyPage(() => import('./screens/verify/ledger_files'), 'VerifyLedger')
const VerifyEvidence = lazyPage(() => import('./screens/verify/evidence'), 'VerifyEvidence')
const VerifyService = lazyPage(() => import('./screens/verify/service'), 'VerifyService')

const open = ['/verify', '/verify/ledger', '/verify/evidence', '/verify/service', '/keys', '/settings'] // without a session

allowTranslation()
applyAppearance()
keepPresses()
watchTabs()

function App() {
  const [path] = useLocation()
  const isOpen = open.includes(path) || /^\/docs(\/|$)/.test(path)
  const [hash, setHash] = useState(() => location.hash)
  useEffect(() => {
    // An address with a code that is pasted over the page does not reload it.
    const changed = () => setHash(location.hash)
    addEventListener('hashchange', changed)
    return () => removeEventListener('hashchange', changed)
  }, [])
  const session = useQuery({
    queryKey: ['session'],
    queryFn: api.session,
    retry: false,
    enabled: !isOpen,
    staleTime: 60e3,
    refetchInterval: 300e3,
  })
  const signedIn = !!session.data?.until
  // Pages that need no session still show the way back to users who have one.
  const hadSession = signedIn || (isOpen && sessionStorage.getItem('session') === 'yes')
  useEffect(() => {
    if (!signedIn) return
    sessionStorage.setItem('session', 'yes')
    listen()
    return () => {
      stopListening()
      queries.removeQueries({ type: 'inactive', predicate: q => q.queryKey[0] !== 'session' }) // somebody else may sign in next
    }
  }, [signedIn])

  if (path === '/invite') {
    return (
      <Shell signedIn={false} shown={signedIn}>
        <Suspense fallback={<Loading what="the invitation" />}>
          <Invite
            hash={hash}
            onDone={() => {
              setHash('')
              queries.clear()
              void session.refetch()
            }}
          />
        </Suspense>
      </Shell>
    )
  }
  if (!isOpen && !signedIn) {
    if (session.error && !(session.error instanceof Problem && session.error.status === 401))
      return (
        <Shell signedIn={false}>
          <ProblemView error={session.error} retry={() => void session.refetch()} />
        </Shell>
      )
    if (session.isLoading)
      return (
        <Shell signedIn={false}>
          <Loading what="the managed service" />
        </Shell>
      )
    return (
      <Shell signedIn={false}>
        <Suspense fallback={<Loading what="the page" />}>
          <SignIn
            hash={hash}
            onDone={() => {
              setHash('')
              void session.refetch()
            }}
          />
        </Suspense>
      </Shell>
    )
  }
  return (
    <Shell signedIn={signedIn} shown={hadSession}>
      <Suspense fallback={<Loading what="the page" />}>
        <Switch>
          <Route path="/">
            <Redirect to="/networks" replace />
          </Route>
          <Route path="/sign-in">
            <Redirect to="/networks" replace />
          </Route>
          <Route path="/networks">
            <Networks />
          </Route>
          <Route path="/new-network">
            <Wizard />
          </Route>
          <Route path="/networks/:name/*?">{p => <NetworkPages name={decodeURIComponent(p.name)} />}</Route>
          <Route path="/operations/:id">{p => <OperationPage id={p.id} />}</Route>
          <Route path="/alerts">
            <Alerts />
          </Route>
          <Route path="/people">
            <People />
          </Route>
          <Route path="/activity">
            <Activity />
          </Route>
          <Route path="/verify">
            <VerifyReceipt links={<VerifyLinks />} />
          </Route>
          <Route path="/verify/ledger">
            <VerifyLedger links={<VerifyLinks />} />
          </Route>
          <Route path="/verify/evidence">
            <VerifyEvidence links={<VerifyLinks />} />
          </Route>
          <Route path="/verify/service">
            <VerifyService links={<VerifyLinks />} recordOf={api.auditRecord} />
          </Route>
          <Route path="/docs/*?">{p => <DocsPage page={decodeURIComponent(p['*'] ?? '')} />}</Route>
          <Route path="/keys">
            <Keys />
          </Route>
          <Route path="/settings">
            <Settings signedIn={hadSession} />
          </Route>
          <Route>
            <Title>Page not found</Title>
            <p>
              The portal has no page <code>{path}</code>. <a href="/portal/">Go to the networks</a>
            </p>
          </Route>
        </Switch>
      </Suspense>
    </Shell>
  )
}

function VerifyLinks() {
  const [path] = useLocation()
  const [one, other, third] = [
    ['', 'a receipt'],
    ['/ledger', 'a ledger'],
    ['/evidence', 'evidence of a node'],
    ['/service', 'a service'],
  ].filter(([at]) => path !== `/verify${at}`)
  return (
    <>
      Verify <a href={`/portal/verify${one![0]}`}>{one![1]}</a>, <a href={`/portal/verify${other![0]}`}>{other![1]}</a>{' '}
      or <a href={`/portal/verify${third![0]}`}>{third![1]}</a> instead. To verify offline, download{' '}
      <a href="/portal/verify.html" download>
        verify.html
      </a>
      .
    </>
  )
}

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <QueryClientProvider client={queries}>
      <Router base="/portal">
        <Boundary>
          <App />
        </Boundary>
      </Router>
    </QueryClientProvider>
  </StrictMode>,
)
