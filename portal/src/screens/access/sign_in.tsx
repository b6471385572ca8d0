import { useQuery } from '@tanstack/react-query'
import { Suspense, lazy, useEffect, useRef, useState } from 'react'
import { Link } from 'wouter'
import * as people from '../../api/people'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import * as db from '../../crypto/db'
import type { Held } from '../../crypto/keys'
import {
  Button,
  Cli,
  Dialog,
  Field,
  Icon,
  Loading,
  Name,
  Notice,
  Panel,
  ProblemView,
  Title,
  plain,
  shorten,
} from '../../ui/ui'
import { useKnownKeys } from '../../network/members'

const ImportKey = lazy(async () => ({ default: (await import('../../signing/make_key')).ImportKey }))

// KeyList offers the keys of this browser for one purpose.
export function KeyList({ keys, act, onChoose }: { keys: Held[]; act: string; onChoose: (k: Held) => void }) {
  return (
    <ul className="steps">
      {keys.map(k => (
        <li key={k.memberId}>
          <Icon name="keys" />
          <div className="body">
            <b>
              <Name>{k.label}</Name>
            </b>
            <div className="small muted">
              {k.network ? `${plain(k.network)} · ` : ''}
              <span className="mono">{shorten(k.memberId)}</span>
            </div>
          </div>
          <Button onPress={() => onChoose(k)}>
            {act}
            <span className="sr">
              {' '}
              as <Name>{k.label}</Name>
            </span>
          </Button>
        </li>
      ))}
    </ul>
  )
}

// SignIn exchanges credentials for a session: the one-time code of the address, a member's key or a
// token. Browsers do not send the fragment with the code to the server. It is cleared at once.
export function SignIn({ hash, onDone }: { hash: string; onDone: () => void }) {
  const [token, setToken] = useState('')
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState(false)
  const [importing, setImporting] = useState(false)
  const keys = useKnownKeys()
  const used = useRef('')
  const ways = useQuery({ queryKey: ['ways'], queryFn: people.ways, retry: false }).data
  const enter = async (how: () => Promise<unknown>, here = true) => {
    setBusy(true)
    setError(undefined)
    try {
      await how()
      if (here) onDone()
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }
  useEffect(() => {
    const code = /^#code=([A-Za-z0-9]+)$/.exec(hash)?.[1]
    if (!code || used.current === code) return
    used.current = code
    history.replaceState(null, '', location.pathname + location.search)
    void enter(() => api.signIn({ code }))
  })
  // The issuer sends people back with a code, which is of use once and in this tab.
  useEffect(() => {
    const q = new URLSearchParams(location.search)
    const state = q.get('state')
    // Other pages have a parameter of this name too, such as the list of proposals.
    if (location.pathname !== people.RETURN_PAGE || !state || used.current === state) return
    used.current = state
    history.replaceState(null, '', people.takeOpenedLink())
    const code = q.get('code')
    if (code) void enter(() => people.returnFromIssuer(code, state))
    else
      setError(
        new Error(
          q.get('error') === 'access_denied'
            ? 'You did not sign in: the request was declined.'
            : `The sign-in failed: ${plain(q.get('error_description') ?? q.get('error') ?? 'unknown cause')}`,
        ),
      )
  })
  if (!window.isSecureContext) {
    return (
      <Notice tone="failed">
        <p>
          <b>This page was loaded over HTTP, where browsers do not allow cryptography.</b>
        </p>
        <p>
          Members cannot create or use keys. Open the portal over HTTPS, or over HTTP on <code>localhost</code>.
        </p>
      </Notice>
    )
  }
  return (
    <div className="door">
      <Title>Sign in</Title>
      {error !== undefined && <ProblemView error={error} />}
      {(ways?.issuer || ways?.certificate) && (
        <Panel>
          <div className="row">
            {ways.issuer &&
              (people.issuerIsHere(ways) ? (
                <>
                  <Button kind="primary" disabled={busy} onPress={() => void enter(people.leaveForIssuer, false)}>
                    Sign in with <Name>{ways.issuer}</Name>
                  </Button>
                  <Button disabled={busy} onPress={() => void enter(() => people.leaveForIssuer(true), false)}>
                    Use another account
                  </Button>
                </>
              ) : (
                <a className="button" href={new URL(ways.portal!).origin + location.pathname + location.search}>
                  Sign in with <Name>{ways.issuer}</Name> at {new URL(ways.portal!).host}
                </a>
              ))}
            {ways.certificate && (
              <Button disabled={busy} onPress={() => void enter(people.signInWithCertificate)}>
                Sign in as <Name>{ways.certificate}</Name>, by certificate
              </Button>
            )}
          </div>
        </Panel>
      )}
      <Panel title="With a key in this browser">
        {!keys ? (
          <Loading what="the keys in this browser" />
        ) : keys.length > 0 ? (
          <KeyList keys={keys} act="Sign in" onChoose={k => void enter(() => people.signInWithKey(k))} />
        ) : (
          <p className="prose muted">
            This browser has no key. If you have created or joined a network, import the key file that you saved then.
            If the file is lost too, ask another member to choose <i>Replace key</i> beside your name.
          </p>
        )}
        <div className="row">
          <Button onPress={() => setImporting(true)}>Import a key file</Button>
        </div>
      </Panel>
      <Panel title="With a token">
        <form
          className="stack"
          onSubmit={e => {
            e.preventDefault()
            void enter(() => api.signIn({ token: token.trim() }))
          }}
        >
          <Field
            label="Bearer token"
            kind="password"
            value={token}
            onChange={setToken}
            hint="A personal access token, or the file token in the server’s data directory"
          />
          <div className="row">
            <Button type="submit" kind="primary" disabled={!token || busy}>
              {busy ? 'Signing in…' : 'Sign in'}
            </Button>
          </div>
        </form>
      </Panel>
      <Panel title="With a sign-in address">
        <p className="prose">
          The managed service prints a sign-in address when it starts. The address works once. To get another one, run
          on the same machine:
        </p>
        <Cli line={commands.signIn()} />
      </Panel>
      <p className="prose muted">
        Without signing in, you can <Link href="/verify">verify a receipt</Link>,{' '}
        <Link href="/verify/ledger">verify a ledger</Link>, and manage the{' '}
        <Link href="/keys">keys in this browser</Link>.
      </p>
      <Dialog title="Import a key" open={importing} onClose={() => setImporting(false)}>
        <Suspense>
          <ImportKey
            network=""
            onDone={m => {
              setImporting(false)
              void enter(async () => people.signInWithKey((await db.keys()).find(k => k.memberId === m.memberId)!))
            }}
          />
        </Suspense>
      </Dialog>
    </div>
  )
}
