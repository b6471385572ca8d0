// The console: calls the endpoints of an application from its OpenAPI document.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'wouter'
import { Problem } from '../../api/http'
import * as api from '../../api/portal'
import { call } from '../../call/call'
import { adviceOnRefusal, signsByDefault } from '../../call/defaults'
import { callOnce, callWithoutRetry } from '../../call/once'
import { callOf, operationsOf, type Form, type Operation } from '../../call/openapi'
import { signMessage } from '../../call/signed'
import { callEndpoint } from '../../commands'
import { text, utf8 } from '../../crypto/bytes'
import type { Held } from '../../crypto/keys'
import { Picker, useParameters } from '../../ui/picker'
import { Button, Check, Cli, EmptyState, Field, Loading, Panel, ProblemView, Title, plain } from '../../ui/ui'
import { endpointsOf, listOf, type Endpoint } from '../../changes/bundle'
import { ResponseView } from './console_response'
import { CallerChoice, NewUser, useCaller, type Caller } from '../../call/caller'
import { Renewals } from '../../call/renewal'
import { askToUnlock, privateKeys } from '../../crypto/unlocked'
import { clockWarning, now } from '../../signing/clock'
import { LEDGER_VERSION, isLedger } from '../../network/kind'
import { Crumb, type PageProps } from '../../network/page'

// describe reads the endpoints from a node itself. The document does not name policies with certificates, so
// they come from governance, which has none for a native application.
async function describe(n: api.Network) {
  const read = async (target: string) => {
    const a = await call(n, { method: 'GET', target, headers: [], body: utf8('') })
    if (a.status !== 200 || a.cut)
      throw new Error(
        `Cannot read ${target}: ${a.cut ? 'the response is incomplete' : `the node responded with status ${a.status}`}.`,
      )
    return JSON.parse(text(a.body)) as unknown
  }
  const [document, metadata] = await Promise.all([
    read('/app/api'),
    read(`/gov/service/javascript-app?case=original&api-version=${api.GOV}`).catch(() => undefined),
  ])
  return { operations: operationsOf(document), endpoints: listOf({ metadata }), lines: endpointsOf({ metadata }) }
}

export function Console({ n, trust }: PageProps) {
  const { now, href } = useParameters()
  const refused = n.refused?.govern
  const q = useQuery({
    queryKey: ['console', n.name, trust.pin?.key],
    queryFn: () => describe(n),
    enabled: trust.state !== 'unknown' && !refused,
    retry: false,
    gcTime: 0,
  })
  const caller = useCaller(n.name)
  const [forms, setForms] = useState<Record<string, Form>>({}) // private: never stored
  const [adding, setAdding] = useState(false)
  const all = q.data?.operations ?? []
  const o = all.find(x => x.id === now.endpoint) ?? all.find(x => !x.common)
  const line = q.data?.lines.find(l => l.startsWith(`${o?.id} `))
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        lead="Real calls of the application, encrypted from this browser to the node."
        actions={o && <Button onPress={() => setAdding(true)}>Add a user’s key</Button>}
      >
        Console
      </Title>
      <Renewals n={n} />
      {refused ? (
        <ProblemView
          error={new Problem(403, 'AuthorizationFailed', `${refused} Ask an owner of this managed service for it.`)}
        />
      ) : (
        q.isPending && <Loading what="the endpoints" />
      )}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && !o && (
        <Panel>
          <EmptyState
            icon="console"
            title="No endpoints"
            action={
              <Link className="button primary" href={`/networks/${n.name}/app`}>
                Deploy an application
              </Link>
            }
          >
            When members have accepted an application, you can call it here.
          </EmptyState>
        </Panel>
      )}
      {o && (
        <div className="browser">
          <Picker
            label="Endpoints"
            items={all.map(x => ({
              name: x.path,
              method: x.method,
              group: x.common ? 'Built in' : 'Application',
              href: href({ endpoint: x.id }),
              current: x === o,
            }))}
          />
          <Exchange
            key={o.id}
            page={{ n, trust }}
            o={o}
            endpoint={q.data?.endpoints.find(e => e.method === o.method && e.path === o.path)}
            caller={caller}
            form={
              forms[o.id] ?? {
                values: o.parameters.map(p => (isLedger(n) && p.name === 'api-version' ? LEDGER_VERSION : p.example)),
                query: '',
                headers: '',
                body: o.body?.example ?? '',
              }
            }
            onChange={f => setForms({ ...forms, [o.id]: f })}
          />
        </div>
      )}
      {line && (
        <details className="how">
          <summary>On the command line</summary>
          <Cli line={callEndpoint(line, n.status.appUri)} />
        </details>
      )}
      {adding && <NewUser network={n.name} caller={caller} onClose={() => setAdding(false)} />}
    </>
  )
}

interface ExchangeProps {
  page: PageProps
  o: Operation
  endpoint?: Endpoint
  caller: Caller
  form: Form
  onChange: (f: Form) => void
}

function Exchange({ page, o, endpoint, caller, form, onChange }: ExchangeProps) {
  const [message, setMessage] = useState({ signed: signsByDefault(o, endpoint), type: '', prefix: 'ccf.msg' })
  const { key } = caller
  const takesToken = o.schemes.includes('jwt')
  const sent = useMutation({
    gcTime: 0,
    networkMode: 'always', // never sent later by itself
    mutationFn: async (signer?: Held) => {
      const c = callOf(o, form)
      if (key) await askToUnlock(key)
      const payload = c.body
      const token = caller.token.trim().replace(/^Bearer\s+/i, '')
      if (takesToken && token) c.headers.push(['authorization', `Bearer ${token}`])
      if (signer) {
        c.body = await signMessage(privateKeys(signer).signer, signer.memberId, {
          ...message,
          createdAt: now(),
          payload,
        })
        c.headers.push(['content-type', 'application/cose'])
      }
      // A developer wants to see a read's 202 or 503, which a client would wait out.
      const reads = ['GET', 'HEAD', 'OPTIONS'].includes(c.method)
      return reads ? callWithoutRetry(page.n, c, key) : callOnce(page.n, c, key, payload)
    },
  })
  const send = (e: React.SyntheticEvent) => {
    e.preventDefault()
    if (!sent.isPending) sent.mutate(message.signed ? key : undefined)
  }
  const set = (changes: Partial<Form>) => onChange({ ...form, ...changes })
  return (
    <div className="cols">
      <Panel title={plain(o.id)} actions={endpoint && <span className="tag">for {plain(endpoint.access)}</span>}>
        {o.about && <p className="muted">{plain(o.about)}</p>}
        <CallerChoice n={page.n} caller={caller} />
        <form
          className="stack"
          onSubmit={send}
          onKeyDownCapture={e => e.key === 'Enter' && (e.ctrlKey || e.metaKey) && send(e)}
        >
          {takesToken && (
            <Field
              label="Token"
              kind="password"
              hint="A JWT of an issuer that members trust. It is not stored."
              value={caller.token}
              onChange={caller.setToken}
            />
          )}
          {o.parameters.map((p, i) => (
            <Field
              key={`${p.in} ${p.name}`}
              label={plain(p.name)}
              required={p.required}
              hint={[`In the ${p.in}`, p.required ? 'required' : 'optional', plain(p.about)]
                .filter(Boolean)
                .join(' · ')}
              value={form.values[i] ?? ''}
              onChange={v => set({ values: Object.assign([...form.values], { [i]: v }) })}
            />
          ))}
          {o.body && (
            <Field label="Body" rows={7} hint={plain(o.body.type)} value={form.body} onChange={body => set({ body })} />
          )}
          <details>
            <summary>More options</summary>
            <div className="stack">
              <Field
                label="Further query parameters"
                rows={2}
                hint="One name=value on each line"
                value={form.query}
                onChange={query => set({ query })}
              />
              <Field
                label="Further headers"
                rows={2}
                hint="One name: value on each line"
                value={form.headers}
                onChange={headers => set({ headers })}
              />
              <Check value={message.signed} onChange={signed => setMessage({ ...message, signed })}>
                Sign the body with the caller’s key (COSE)
              </Check>
              {message.signed && (
                <>
                  <Field
                    label="Type of the message"
                    value={message.type}
                    onChange={type => setMessage({ ...message, type })}
                  />
                  <Field
                    label="Prefix of the signed headers"
                    hint="Before .type and .created_at"
                    value={message.prefix}
                    onChange={prefix => setMessage({ ...message, prefix })}
                  />
                </>
              )}
            </div>
          </details>
          {message.signed && clockWarning() && <p className="s-attention">{clockWarning()}</p>}
          <div className="row">
            <Button kind="primary" type="submit">
              {message.signed && key ? 'Send signed request' : 'Send request'}
            </Button>
            <span className="small muted">
              <kbd>Ctrl</kbd> <kbd>Enter</kbd>
            </span>
          </div>
        </form>
      </Panel>
      <section className="stack wide" aria-label="Result" aria-live="polite">
        {sent.data ? (
          <ResponseView
            {...page}
            response={sent.data}
            endpoint={o.id}
            refusalAdvice={adviceOnRefusal(!!sent.variables, endpoint)}
          />
        ) : (
          <Panel title="Response">
            {sent.isIdle && (
              <EmptyState icon="console">Send the request. If it writes, this browser verifies its receipt.</EmptyState>
            )}
            {sent.isPending && <Loading what="the response" />}
            {sent.error && <ProblemView error={sent.error} />}
          </Panel>
        )}
      </section>
    </div>
  )
}
