// Alerts: what is wrong now, who is told, and by which rules.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as api from '../../api/portal'
import * as running from '../../api/running'
import type { Alert, Alerts as All, Channel, Rule, Setting } from '../../api/running'
import { queries } from '../../api/live'
import { Select } from '../../ui/form'
import {
  Button,
  Check,
  Choices,
  Copyable,
  Dialog,
  EmptyState,
  Field,
  Loading,
  Notice,
  Panel,
  ProblemView,
  Table,
  Title,
  dateTime,
  duration,
  number,
  plain,
  type Column,
  type Tone,
} from '../../ui/ui'

const toneOf = (a: Alert): [Tone, string] => (a.severity === 'Error' ? ['failed', 'Urgent'] : ['attention', 'Warning'])
const deliveries: Record<NonNullable<Alert['delivery']>, [Tone, string]> = {
  delivered: ['healthy', 'Yes'],
  waiting: ['attention', 'Not yet'],
  failed: ['failed', 'No: failed'],
  noReceiver: ['attention', 'No: no receiver'],
  silenced: ['stopped', 'No: silenced'],
  unknown: ['unknown', 'Not known'],
}
const notified: Column<Alert> = {
  kind: 'status',
  name: 'Notified',
  value: a => deliveries[a.delivery ?? 'unknown'],
  width: 160,
}
const unitOf = (r: Rule) => ({ errors: '%', latency: 'ms', disk: '%' })[r.measure ?? 'errors']
const limitOf = (r: Rule, s: Setting) =>
  r.measure ? number(r.measure === 'latency' ? s.above : (s.above ?? 0) * 100, unitOf(r)) : '–'
const refusalFor = (d: All, network?: string) =>
  network ? d.refusals.find(r => r.network === network.toLowerCase())?.why : d.refusal
const refresh = () => queries.invalidateQueries({ queryKey: ['alerts'] })

export function Alerts() {
  const q = useQuery({ queryKey: ['alerts'], queryFn: running.alerts, refetchInterval: 10_000 })
  const [edit, setEdit] = useState<Rule>()
  const [adding, setAdding] = useState(false)
  const [mail, setMail] = useState(false)
  const [silencing, setSilencing] = useState(false)
  const d = q.data
  const why = d?.refusal
  return (
    <>
      <Title
        lead="The managed service follows these rules, and tells people once when an alert begins and once when it ends."
        actions={<Button onPress={() => setSilencing(true)}>Silence notifications</Button>}
      >
        Alerts
      </Title>
      {q.isLoading && <Loading what="the alerts" />}
      {q.error ? <ProblemView error={q.error} retry={() => void q.refetch()} /> : null}
      {d && (
        <>
          {!d.channels.length && !why && (
            <Notice
              tone="info"
              actions={
                <Button kind="primary" onPress={() => setAdding(true)}>
                  Add a receiver
                </Button>
              }
            >
              Nobody is told of alerts and open votes yet. Add an e-mail address or a webhook.
            </Notice>
          )}
          <Panel flush title="Now">
            <Table
              label="Alerts"
              rows={d.active}
              id={a => a.rule + a.network}
              href={a => `/networks/${a.network}`}
              empty={
                <EmptyState slim icon="healthy">
                  No alerts.
                </EmptyState>
              }
              columns={[
                {
                  kind: 'name',
                  name: 'Alert',
                  words: true,
                  value: a => a.title,
                  cell: a => a.text && <div className="small muted">{plain(a.text)}</div>,
                },
                { kind: 'status', name: 'Severity', value: toneOf },
                { kind: 'time', name: 'Began', value: a => a.beganAt },
                notified,
              ]}
            />
          </Panel>
          {d.silences.length > 0 && <Silences all={d} />}
          <Receivers d={d} add={() => setAdding(true)} mail={() => setMail(true)} />
          <Panel flush title="Rules">
            <Table label="Rules" rows={d.rules} id={r => r.name} columns={ruleColumns(setEdit)} />
          </Panel>
          <Panel flush title="Past alerts">
            <Table
              label="Past alerts"
              rows={d.past}
              id={a => a.rule + a.network + a.beganAt}
              href={a => `/networks/${a.network}`}
              empty={<EmptyState slim>No alert has ended yet.</EmptyState>}
              columns={[
                { kind: 'name', name: 'Alert', words: true, value: a => a.title },
                { kind: 'time', name: 'Began', value: a => a.beganAt },
                {
                  kind: 'text',
                  name: 'Lasted',
                  value: a => duration((Date.parse(a.endedAt!) - Date.parse(a.beganAt)) / 1000),
                  width: 110,
                },
                notified,
              ]}
            />
          </Panel>
          {edit && <EditRule rule={edit} d={d} onClose={() => setEdit(undefined)} />}
          {adding && <AddReceiver d={d} onClose={() => setAdding(false)} />}
          {mail && <MailServer d={d} onClose={() => setMail(false)} />}
        </>
      )}
      {silencing && d && <AddSilence d={d} onClose={() => setSilencing(false)} />}
    </>
  )
}

const ruleColumns = (edit: (r: Rule) => void): Column<Rule>[] => {
  const own = (r: Rule) => r.settings.find(s => !s.network) ?? r.default
  return [
    { kind: 'name', name: 'When', words: true, value: r => r.title[0]!.toUpperCase() + r.title.slice(1) },
    { kind: 'status', name: 'State', value: r => (own(r).off ? ['stopped', 'Off'] : ['healthy', 'On']), width: 90 },
    { kind: 'text', name: 'Above', value: r => limitOf(r, own(r)), width: 90 },
    { kind: 'text', name: 'For', value: r => (own(r).forSeconds ? duration(own(r).forSeconds) : 'at once'), width: 90 },
    {
      kind: 'text',
      name: 'Other networks',
      value: r =>
        r.settings
          .filter(s => s.network)
          .map(s => s.network)
          .join(', '),
      extra: true,
    },
    { kind: 'actions', name: 'Actions', cell: r => <Button onPress={() => edit(r)}>Change</Button>, width: 110 },
  ]
}

// useSave runs a change, shows its error, and closes the dialog.
function useSave(onClose: () => void) {
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()
  return {
    busy,
    problem: error !== undefined && <ProblemView error={error} />,
    save: async (f: () => Promise<unknown>, stay = false) => {
      setBusy(true)
      setError(undefined)
      try {
        await f()
        await refresh()
        if (!stay) onClose()
      } catch (e) {
        setError(e)
      }
      setBusy(false)
    },
  }
}

function useNetworks() {
  const q = useQuery({ queryKey: ['summary'], queryFn: api.summary })
  return (q.data?.networks ?? []).map(n => n.name)
}

function Network({ value, onChange, all }: { value: string; onChange: (v: string) => void; all: string }) {
  const names = useNetworks()
  return (
    <div className="field">
      <label htmlFor="network">Network</label>
      <select id="network" value={value} onChange={e => onChange(e.target.value)}>
        <option value="">{all}</option>
        {names.map(n => (
          <option key={n}>{n}</option>
        ))}
      </select>
    </div>
  )
}

function EditRule({ rule, d, onClose }: { rule: Rule; d: All; onClose: () => void }) {
  const [network, setNetwork] = useState('')
  const present = rule.settings.find(s => (s.network ?? '').toLowerCase() === network.toLowerCase())
  const start = present ?? rule.settings.find(s => !s.network) ?? rule.default
  const scale = rule.measure && rule.measure !== 'latency' ? 100 : 1
  const [on, setOn] = useState(!start.off)
  const [above, setAbove] = useState(String((start.above ?? 0) * scale))
  const [minutes, setMinutes] = useState(String(start.forSeconds / 60))
  const { busy, problem, save } = useSave(onClose)
  const pick = (name: string) => {
    const s =
      rule.settings.find(s => (s.network ?? '').toLowerCase() === name.toLowerCase()) ??
      rule.settings.find(s => !s.network) ??
      rule.default
    setNetwork(name)
    setOn(!s.off)
    setAbove(String((s.above ?? 0) * scale))
    setMinutes(String(s.forSeconds / 60))
  }
  const bad = !(Number(minutes) >= 0) || (!!rule.measure && !(Number(above) > 0))
  return (
    <Dialog title={rule.title[0]!.toUpperCase() + rule.title.slice(1)} open onClose={onClose}>
      <Network value={network} onChange={pick} all="All networks" />
      <Check value={on} onChange={setOn}>
        Follow this rule
      </Check>
      {rule.measure && <Field kind="number" label={`Limit, ${unitOf(rule)}`} value={above} onChange={setAbove} />}
      <Field kind="number" label="It must hold for this long, minutes" value={minutes} onChange={setMinutes} />
      {problem}
      <div className="row end">
        {present && (
          <Button
            disabled={busy || !!refusalFor(d, network)}
            onPress={() => void save(() => running.resetRule(present))}
          >
            Back to the default
          </Button>
        )}
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          disabled={busy || bad}
          why={refusalFor(d, network)}
          onPress={() =>
            void save(() =>
              running.setRule({
                rule: rule.name,
                network: network || undefined,
                off: !on,
                above: rule.measure ? Number(above) / scale : undefined,
                forSeconds: Math.round(Number(minutes) * 60),
              }),
            )
          }
        >
          Save the rule
        </Button>
      </div>
    </Dialog>
  )
}

const kindsOf = (c: Channel) =>
  (c.kinds?.length === 1 ? (c.kinds[0] === 'vote' ? 'votes' : 'alerts') : 'alerts and votes') +
  (c.networks?.length ? ` of ${c.networks.join(', ')}` : '')
const health = (c: Channel): [Tone, string] =>
  c.error ? ['failed', 'Failing'] : c.deliveredAt ? ['healthy', 'Works'] : ['unknown', 'Not tried']

function Receivers({ d, add, mail }: { d: All; add: () => void; mail: () => void }) {
  const [tested, setTested] = useState<{ name: string; error?: unknown }>()
  const [busy, setBusy] = useState('')
  const test = async (c: Channel) => {
    setBusy(c.id)
    setTested(undefined)
    try {
      await running.testChannel(c.id)
      setTested({ name: c.name })
    } catch (error) {
      setTested({ name: c.name, error })
    }
    setBusy('')
    void refresh()
  }
  return (
    <Panel
      flush
      title="Who is told"
      actions={
        <>
          <Button onPress={mail} disabled={!!d.refusal}>
            Mail server
          </Button>
          <Button onPress={add} why={d.refusal}>
            Add a receiver
          </Button>
        </>
      }
    >
      {tested && (
        <div className="pad">
          {tested.error ? (
            <ProblemView error={tested.error} />
          ) : (
            <Notice tone="healthy">The test was delivered to {tested.name}.</Notice>
          )}
        </div>
      )}
      <Table
        label="Receivers"
        rows={d.channels}
        id={c => c.id}
        empty={
          <EmptyState slim>
            {d.refusal
              ? 'Only users who may read the whole service see the receivers. Members choose “Notify me” under their network’s Proposals.'
              : 'Nobody is told of alerts.'}
          </EmptyState>
        }
        columns={[
          {
            kind: 'name',
            name: 'Name',
            value: c => c.name,
            cell: c => c.fixed && <span className="tag">in the configuration</span>,
          },
          { kind: 'text', name: 'Address', exact: true, value: c => c.email?.join(', ') ?? c.host },
          { kind: 'text', name: 'Gets', value: kindsOf, extra: true },
          { kind: 'status', name: 'State', value: health, width: 120 },
          {
            kind: 'text',
            name: 'Last result',
            cell: c =>
              c.error ? (
                <span className="small">{plain(c.error)}</span>
              ) : c.deliveredAt ? (
                <span className="small muted">delivered {dateTime(c.deliveredAt)}</span>
              ) : (
                '–'
              ),
            extra: true,
          },
          {
            kind: 'actions',
            name: 'Actions',
            width: 170,
            cell: c => (
              <span className="row end">
                <Button why={d.refusal} disabled={!!busy} onPress={() => void test(c)}>
                  {busy === c.id ? 'Sending…' : 'Test'}
                </Button>
                {!c.fixed && (
                  <Button danger why={d.refusal} onPress={() => void running.removeChannel(c.id).then(refresh)}>
                    Remove
                  </Button>
                )}
              </span>
            ),
          },
        ]}
      />
    </Panel>
  )
}

function AddReceiver({ d, onClose }: { d: All; onClose: () => void }) {
  const [kind, setKind] = useState<'email' | 'webhook'>(d.mail.server ? 'email' : 'webhook')
  const [name, setName] = useState('')
  const [to, setTo] = useState('')
  const [network, setNetwork] = useState('')
  const [gets, setGets] = useState('')
  const [secret, setSecret] = useState('')
  const { busy, problem, save } = useSave(onClose)
  const addresses = to.split(/[\s,;]+/).filter(Boolean)
  if (secret) {
    return (
      <Dialog title="Webhook added" open onClose={onClose}>
        <p className="prose">
          Requests are signed with this secret, as Standard Webhooks are. Give it to the receiver now: it is not shown
          again.
        </p>
        <Copyable text={secret} label="The secret" />
        <div className="row end">
          <Button kind="primary" onPress={onClose}>
            Done
          </Button>
        </div>
      </Dialog>
    )
  }
  return (
    <Dialog title="Add a receiver" open onClose={onClose}>
      <Choices
        label="Send by"
        value={kind}
        onChange={setKind}
        options={[
          {
            value: 'email',
            name: 'E-mail',
            text: d.mail.server ? `through ${d.mail.server}` : 'needs a mail server first',
          },
          { value: 'webhook', name: 'Webhook', text: 'a signed HTTP request' },
        ]}
      />
      <Field label="Name" value={name} onChange={setName} hint="For this list, such as On call" />
      {kind === 'email' ? (
        <Field label="E-mail addresses" value={to} onChange={setTo} hint="Separate several with commas" />
      ) : (
        <Field
          label="URL"
          value={to}
          onChange={setTo}
          hint="Any other machine, such as https://hooks.example.com/synod"
        />
      )}
      <Select
        label="Gets"
        value={gets}
        onChange={setGets}
        options={[
          { value: '', name: 'Alerts and open votes' },
          { value: 'alert', name: 'Alerts' },
          { value: 'vote', name: 'Open votes' },
        ]}
      />
      <Network value={network} onChange={setNetwork} all="All networks" />
      {problem}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          disabled={busy || !addresses.length}
          why={kind === 'email' && !d.mail.server ? 'Set the mail server first.' : undefined}
          onPress={() =>
            void save(async () => {
              const made = await running.putChannel({
                name: name.trim() || (kind === 'email' ? addresses[0]! : 'Webhook'),
                kinds: gets ? [gets] : undefined,
                networks: network ? [network] : undefined,
                ...(kind === 'email' ? { email: addresses } : { url: to.trim() }),
              })
              if (made.secret) setSecret(made.secret)
            }, kind === 'webhook')
          }
        >
          Add the receiver
        </Button>
      </div>
    </Dialog>
  )
}

function MailServer({ d, onClose }: { d: All; onClose: () => void }) {
  const [m, set] = useState({
    server: d.mail.server,
    from: d.mail.from,
    user: d.mail.user ?? '',
    password: '',
    security: d.mail.security || 'starttls',
  })
  const { busy, problem, save } = useSave(onClose)
  const field = (k: keyof typeof m) => ({ value: m[k], onChange: (v: string) => set({ ...m, [k]: v }) })
  return (
    <Dialog title="Mail server" open onClose={onClose}>
      {d.mail.fixed && (
        <Notice tone="info">The configuration of the managed service names this server. Change it there.</Notice>
      )}
      <Field label="Server" hint="host:port, such as smtp.example.com:587" {...field('server')} />
      <Field label="Sender" hint="The address in From" {...field('from')} />
      <Field label="User" hint="Empty if the server needs no sign-in" {...field('user')} />
      {m.user && (
        <Field
          kind="password"
          label="Password"
          hint={d.mail.user === m.user ? 'Empty keeps the present one' : undefined}
          {...field('password')}
        />
      )}
      <Choices
        label="Encryption"
        value={m.security}
        onChange={security => set({ ...m, security })}
        options={[
          { value: 'starttls', name: 'STARTTLS', text: 'usual for port 587' },
          { value: 'tls', name: 'TLS', text: 'usual for port 465' },
          { value: 'none', name: 'None' },
        ]}
      />
      {problem}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          disabled={busy || !m.server || !m.from}
          why={d.mail.fixed ? 'Set in the configuration.' : undefined}
          onPress={() =>
            void save(() => running.setMail({ ...m, user: m.user || undefined, password: m.password || undefined }))
          }
        >
          Save the server
        </Button>
      </div>
    </Dialog>
  )
}

function Silences({ all }: { all: All }) {
  return (
    <Panel flush title="Silenced">
      <Table
        label="Silences"
        rows={all.silences}
        id={s => s.id}
        columns={[
          {
            kind: 'name',
            name: 'What',
            words: true,
            value: s =>
              `${all.rules.find(r => r.name === s.rule)?.title ?? 'All rules'}, ${s.network || 'all networks'}`,
          },
          { kind: 'time', name: 'Until', value: s => s.until },
          { kind: 'text', name: 'By', exact: true, value: s => s.by, extra: true },
          {
            kind: 'actions',
            name: 'Actions',
            cell: s => (
              <Button why={refusalFor(all, s.network)} onPress={() => void running.endSilence(s.id).then(refresh)}>
                End
              </Button>
            ),
          },
        ]}
      />
    </Panel>
  )
}

function AddSilence({ d, onClose }: { d: All; onClose: () => void }) {
  const [network, setNetwork] = useState('')
  const [rule, setRule] = useState('')
  const [hours, setHours] = useState('1')
  const { busy, problem, save } = useSave(onClose)
  return (
    <Dialog title="Silence notifications" open onClose={onClose}>
      <p className="prose">Alerts still appear on this page. Those that still hold at the end are notified then.</p>
      <Network value={network} onChange={setNetwork} all="All networks" />
      <div className="field">
        <label htmlFor="rule">Rule</label>
        <select id="rule" value={rule} onChange={e => setRule(e.target.value)}>
          <option value="">All rules</option>
          {d.rules.map(r => (
            <option key={r.name} value={r.name}>
              {r.title}
            </option>
          ))}
        </select>
      </div>
      <Choices
        label="For"
        value={hours}
        onChange={setHours}
        options={[
          { value: '1', name: '1 hour' },
          { value: '8', name: '8 hours' },
          { value: '24', name: '1 day' },
          { value: '168', name: '7 days' },
        ]}
      />
      {problem}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          disabled={busy}
          why={refusalFor(d, network)}
          onPress={() =>
            void save(() =>
              running.silence({
                network: network || undefined,
                rule: rule || undefined,
                until: new Date(Date.now() + Number(hours) * 3600e3).toISOString(),
              }),
            )
          }
        >
          Silence
        </Button>
      </div>
    </Dialog>
  )
}
