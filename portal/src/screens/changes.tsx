// What a proposal changes: the difference to the present state, what members could no longer undo,
// and what an accepted one has changed.
import { useQuery } from '@tanstack/react-query'
import { previewOf, type Fact, type Preview } from '../api/governance'
import * as api from '../api/portal'
import type { Action } from '../intents'
import { isKnown, sentenceOf } from '../titles'
import { diffLines } from '../ui/diff'
import { DiffView } from '../ui/diffview'
import { EmptyState, Facts, Mark, Notice, Panel, Table, count, plain, type Tone } from '../ui/ui'
import { currentApp, endpointChanges, fileChanges, proposedApp } from './app_changes'

// Changed lists old and new values. Texts of several lines are shown as differences.
export function Changed({ facts, title, effects }: { facts: Fact[]; title: string; effects?: string[] }) {
  const values = facts.filter(f => !f.text)
  return (
    <Panel
      flush
      title={
        <>
          {title} <Mark kind="reported" text="from the rows of the tables" />
        </>
      }
    >
      {values.length > 0 && (
        <dl className="changes">
          {values.map(f => (
            <div key={f.what}>
              <dt>{plain(f.what)}</dt>
              <dd>
                {f.old && (
                  <del>
                    <span className="sr">Before: </span>
                    {plain(f.old)}
                  </del>
                )}
                {f.old && <span aria-hidden="true">→</span>}
                {f.new ? (
                  <ins>
                    <span className="sr">After: </span>
                    {plain(f.new)}
                  </ins>
                ) : (
                  <span>removed</span>
                )}
              </dd>
            </div>
          ))}
        </dl>
      )}
      {facts.some(f => f.text) && (
        <div className="inset stack">
          {facts
            .filter(f => f.text)
            .map(f => (
              <TextChange key={f.what} name={f.what} before={f.old} after={f.new} />
            ))}
        </div>
      )}
      {!!effects?.length && (
        <ul className="changes">
          {effects.map((e, i) => (
            <li key={i}>{plain(e.charAt(0).toUpperCase() + e.slice(1))}.</li>
          ))}
        </ul>
      )}
      {!facts.length && !effects?.length && <EmptyState slim>Nothing changes.</EmptyState>}
    </Panel>
  )
}

function TextChange({ name, before, after, open }: { name: string; before: string; after: string; open?: boolean }) {
  const lines = diffLines(before, after)
  const [more, less] = ['+', '-'].map(kind => lines.filter(l => l.kind === kind).length)
  return (
    <details open={open}>
      <summary>
        {plain(name)}: {count(more!, 'line')} added, {less} removed
      </summary>
      <DiffView label={`${name}, present and proposed`} before={before} after={after} />
    </details>
  )
}

const tones: Record<string, Tone> = { Added: 'healthy', Removed: 'failed', Changed: 'attention' }

// ActionList says what each action of a proposal does. While the proposal is open, it also has differences.
export function ActionList({
  n,
  actions,
  names,
  open,
}: {
  n: api.Network
  actions: Action[]
  names: Record<string, string>
  open: boolean
}) {
  return (
    <ol className="steps">
      {actions.map((a, i) => (
        <li key={i}>
          <span aria-hidden="true">{i + 1}</span>
          <div className="body stack">
            <b className={isKnown(a.name) ? '' : 'error'}>{sentenceOf(a, names)}</b>
            <ActionDiff n={n} action={a} open={open} />
          </div>
          <span />
        </li>
      ))}
    </ol>
  )
}

const argument = (v: unknown) => (v === undefined ? 'not given' : plain(typeof v === 'string' ? v : JSON.stringify(v)))

// ActionDiff compares an application or a constitution with the present one, in this browser, and shows
// the period of a renewal. Other known actions have all that they say in their sentence and in Consequences.
export function ActionDiff({ n, action, open }: { n: api.Network; action: Action; open: boolean }) {
  const args = (action.args ?? {}) as Record<string, unknown>
  if (open && action.name === 'set_js_app') return <AppDiff n={n} bundle={args.bundle} />
  if (open && action.name === 'set_constitution')
    return <ConstitutionDiff n={n} text={String(args.constitution ?? '')} />
  if (!isKnown(action.name))
    return <p className="muted">The portal does not know this action. The constitution decides what it does.</p>
  if (action.name.endsWith('_certificate_validity'))
    return (
      <Facts
        rows={[
          ['Valid from', argument(args.valid_from)],
          ['Days', argument(args.validity_period_days)],
        ]}
      />
    )
  return null
}

// AppDiff compares a bundle with the present application: the proposer sees what voters will see.
export function AppDiff({ n, bundle }: { n: api.Network; bundle: unknown }) {
  const now = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'present-app'],
    queryFn: () => currentApp(n.name),
  })
  if (now.error)
    return <Notice tone="attention">Cannot read the present application, so there is nothing to compare with.</Notice>
  if (!now.data) return null
  const next = proposedApp(bundle)
  const endpoints = endpointChanges(now.data, next)
  const files = fileChanges(now.data, next)
  const anybody = endpoints.filter(e => e.opened).map(e => e.name)
  const same = Object.keys(next.endpoints).length - endpoints.filter(e => e.kind !== 'Removed').length
  return (
    <>
      {anybody.length > 0 && (
        <Notice tone="attention">
          <b>Anybody could call {anybody.length === 1 ? 'this endpoint' : 'these endpoints'}, without signing in:</b>
          <p>{plain(anybody.join(', '))}</p>
        </Notice>
      )}
      {endpoints.length > 0 && (
        <Table
          label="Changed endpoints"
          rows={endpoints}
          id={e => e.name}
          columns={[
            { kind: 'name', name: 'Endpoint', value: e => plain(e.name) },
            { kind: 'status', name: 'Change', value: e => [tones[e.kind]!, e.kind], width: 128 },
            { kind: 'text', name: 'Before', value: e => plain(e.before), hidden: endpoints.every(e => !e.before) },
            { kind: 'text', name: 'After', value: e => plain(e.after) },
          ]}
        />
      )}
      <p className="muted">
        {count(same, 'endpoint')} with the same settings. {count(files.length, 'file')} changed
        {files.length ? ':' : '.'}
      </p>
      {files.map(f => (
        <TextChange
          key={f}
          name={f}
          before={now.data.files[f] ?? ''}
          after={next.files[f] ?? ''}
          open={files.length === 1}
        />
      ))}
    </>
  )
}

function ConstitutionDiff({ n, text }: { n: api.Network; text: string }) {
  const now = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'present-constitution'],
    queryFn: async () => String((await api.node<string>(n.name, 'gov/service/constitution')).body),
  })
  return now.data === undefined ? null : <TextChange name="Constitution" before={now.data} after={text} open />
}

// Consequences shows what the managed service calculates: it runs the present constitution on a copy
// of the tables.
export function Consequences({ n, id, actions }: { n: api.Network; id: string; actions: Action[] }) {
  const q = useQuery({
    // Not under 'network': each vote and each new status would run the constitution again.
    queryKey: ['preview', n.name.toLowerCase(), id],
    queryFn: () => previewOf(n.name, id),
    staleTime: 10e3,
    refetchInterval: 60e3,
    retry: false,
  })
  return <Outcome actions={actions} preview={q.data} error={q.error} />
}

// Outcome shows the result of that calculation, also for a draft.
export function Outcome({ actions, preview, error }: { actions: Action[]; preview?: Preview; error: Error | null }) {
  const compared = actions.some(a => ['set_js_app', 'set_constitution'].includes(a.name))
  if (error)
    return (
      <Notice tone="attention">
        <b>The old and new values are not known</b>
        <p>{error.message}</p>
      </Notice>
    )
  if (!preview) return <p className="muted">Calculating what would change…</p>
  // Above, the browser has compared the code and the endpoints itself.
  const facts = preview.changes.filter(
    f => !compared || !(f.text || /^(GET|PUT|POST|DELETE|PATCH|HEAD|OPTIONS) \//.test(f.what)),
  )
  return (
    <>
      {preview.lasting.length > 0 && (
        <Notice tone="failed">
          <b>Members could not undo this</b>
          {preview.lasting.map(text => (
            <p key={text}>{plain(text)}</p>
          ))}
        </Notice>
      )}
      {(!compared || facts.length > 0 || preview.effects.length > 0) && (
        <Changed title="Values before and after" facts={facts} effects={preview.effects} />
      )}
    </>
  )
}
