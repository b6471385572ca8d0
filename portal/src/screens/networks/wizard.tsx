import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState, type ReactNode } from 'react'
import { Link, useLocation } from 'wouter'
import * as api from '../../api/portal'
import { lintConstitution } from '../../commands'
import * as db from '../../crypto/db'
import { hold, keyFile, makeMember, openKeyFile } from '../../crypto/keys'
import { readPEM, readText } from '../../crypto/textfile'
import { memberID, parsePEMCertificate } from '../../crypto/x509'
import { createNetwork, type NewNetwork } from '../../intents'
import {
  Button,
  Check,
  Choices,
  Cli,
  Dialog,
  Drop,
  Facts,
  Field,
  Icon,
  Identifier,
  Panel,
  ProblemView,
  Segments,
  Title,
  count,
  download,
} from '../../ui/ui'
import { Request, run } from '../../network/act'
import { MakeKey } from '../../signing/make_key'
import { wantsOwnConstitution, constitutionMissing } from './constitution'
import { createdAt } from '../../network/trust'

const fresh: NewNetwork = {
  subscription: api.SUBSCRIPTION,
  group: 'default',
  name: '',
  location: 'local',
  nodeCount: 3,
  zones: [],
  app: 'sample',
  constitution: '',
  members: [],
  backupTarget: '',
  backupEvery: '24h',
  deleteProtection: false,
}

const applications: { value: NewNetwork['app']; name: string; text: string }[] = [
  { value: 'sample', name: 'Sample', text: 'A small application that keeps accounts' },
  { value: 'shared-risk', name: 'Shared risk', text: 'Banks pool private data, and see only aggregates' },
  { value: 'four-eyes', name: 'Four eyes', text: 'Several organisations approve changes to another system' },
  { value: 'registry', name: 'Registry', text: 'A public register of signed statements' },
  { value: 'customImage', name: 'None yet', text: 'Members deploy a bundle later, by vote' },
]

const NAME = /^[A-Za-z][A-Za-z0-9-]{1,30}[A-Za-z0-9]$/
const PASSPHRASE_MIN = 8

type Member = NewNetwork['members'][number]

// Founder is the member who creates the network, before there is a key.
interface Founder {
  name: string
  passphrase: string
  again: string
  noCopy: boolean
}

function founderMissing(f: Founder, others: number): string {
  if (!f.name.trim()) return others ? '' : 'Enter your name, or add a member'
  if (f.noCopy) return ''
  if (f.passphrase.length < PASSPHRASE_MIN)
    return `Enter a passphrase of at least ${PASSPHRASE_MIN} characters for your key file`
  return f.passphrase === f.again ? '' : 'Repeat the passphrase'
}

// makeFounder creates the founder's keys in this browser. The key file is downloaded and has been
// opened with the passphrase when this returns.
async function makeFounder(f: Founder, network: string): Promise<Member> {
  const name = f.name.trim()
  const keys = await makeMember(name, true, new Date())
  if (!f.noCopy) {
    const file = await keyFile(keys, f.passphrase)
    await openKeyFile(file, f.passphrase)
    download(`${name}-key.pem`, file, 'application/x-pem-file')
  }
  const { certificate, encryptionKey } = keys
  await db.putKey(await hold(keys, network.toLowerCase(), name, !f.noCopy))
  return { name, certificate, encryptionKey }
}

// Wizard creates a network on one page: a name, a founder, and defaults for all else.
export function Wizard() {
  const [, go] = useLocation()
  const [n, setN] = useState<NewNetwork>(fresh)
  const [founder, setFounder] = useState<Founder>({ name: '', passphrase: '', again: '', noCopy: false })
  const [loaded, setLoaded] = useState(false)
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState(false)
  const [taken, setTaken] = useState('')
  const names = useQuery({ queryKey: ['summary'], queryFn: api.summary })
  const set = (part: Partial<NewNetwork>) => setN(old => ({ ...old, ...part }))

  useEffect(() => {
    void db
      .draft<NewNetwork>('network')
      .then(
        d => d && setN({ ...fresh, ...d }),
        () => undefined,
      )
      .finally(() => setLoaded(true))
  }, [])
  useEffect(() => {
    if (loaded) void db.putDraft('network', n).catch(() => undefined)
  }, [n, loaded])

  const nameError =
    n.name && !NAME.test(n.name)
      ? 'Use 3 to 32 letters, digits and hyphens. Begin with a letter, and do not end with a hyphen'
      : names.data?.networks.some(x => x.name.toLowerCase() === n.name.toLowerCase()) || (taken && taken === n.name)
        ? 'This name is taken'
        : ''
  const missing =
    names.data?.refused.write ||
    nameError ||
    (n.name ? '' : 'Enter a name for the network') ||
    founderMissing(founder, n.members.length) ||
    (wantsOwnConstitution(n) && n.app !== 'customImage'
      ? 'With your own constitution, choose “None yet” as the application'
      : '') ||
    constitutionMissing(n)
  const intent = useMemo(() => createNetwork(n), [n])

  const create = async () => {
    if (missing || busy) return
    setBusy(true)
    setError(undefined)
    try {
      const scope = `/subscriptions/${n.subscription}`
      await api.arm('POST', `${scope}/providers/Microsoft.ConfidentialLedger/register`)
      await api.arm('PUT', `${scope}/resourceGroups/${encodeURIComponent(n.group)}`, { location: n.location })
      const free = await api.arm<{ nameAvailable: boolean }>(
        'POST',
        `${scope}/providers/Microsoft.ConfidentialLedger/checkNameAvailability`,
        { name: n.name, type: 'Microsoft.ConfidentialLedger/managedCCFs' },
      )
      if (!free.body.nameAvailable) {
        setTaken(n.name)
        setBusy(false)
        return
      }
      let members = n.members
      if (founder.name.trim()) {
        members = [await makeFounder(founder, n.name), ...members]
        set({ members }) // a second attempt does not make another key
        setFounder({ name: '', passphrase: '', again: '', noCopy: false })
      }
      for (const k of await db.keys()) {
        for (const m of members)
          if (m.certificate === k.certificate && k.network !== n.name.toLowerCase())
            await db.putKey({ ...k, network: n.name.toLowerCase() })
      }
      await db.dropPin(n.name) // of a network that had the name before
      await db.putDraft(createdAt(n.name), Date.now())
      await run(createNetwork({ ...n, members }), go)
      await db.dropDraft('network')
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }

  const all = founder.name.trim() ? [{ name: founder.name.trim(), encryptionKey: 'later' }, ...n.members] : n.members
  return (
    <>
      <Title
        crumb={<Link href="/networks">Networks</Link>}
        lead="A name and a first member are enough. Everything else has a default."
      >
        Create a network
      </Title>
      <div className="wizard">
        <div className="stack wide">
          <form
            id="create"
            className="stack wide"
            onSubmit={e => {
              e.preventDefault()
              void create()
            }}
          >
            <Panel title="Network">
              <Field
                label="Name"
                value={n.name}
                onChange={name => set({ name })}
                error={nameError}
                hint="Part of the network's address, and unique in this managed service"
                autoFocus
              />
              <div className="field">
                <span className="label" aria-hidden="true">
                  Nodes
                </span>
                <div className="row">
                  <Segments
                    label="Nodes"
                    value={String(n.nodeCount)}
                    onChange={c => set({ nodeCount: Number(c) })}
                    options={['1', '3', '5', '7', '9'].map(value => ({ value, name: value }))}
                  />
                  <span className="muted">
                    {n.nodeCount === 1
                      ? 'For development: stops if its only node stops'
                      : `Keeps working if ${count((n.nodeCount - 1) / 2, 'node')} ${n.nodeCount === 3 ? 'fails' : 'fail'}`}
                  </span>
                </div>
              </div>
            </Panel>
            <Panel title={n.members.length ? 'You' : 'You, the first member'}>
              <p className="prose muted">
                Members govern the network: they vote on its code, members and rules. Your key is created in this
                browser when you press <i>Create network</i>. Only its certificate leaves the browser.
              </p>
              <Field
                label="Your name"
                value={founder.name}
                onChange={name => setFounder({ ...founder, name })}
                hint="The name that other members see"
              />
              {!founder.noCopy && (
                <div className="pair">
                  <Field
                    label="Passphrase of your key file"
                    kind="password"
                    value={founder.passphrase}
                    onChange={passphrase => setFounder({ ...founder, passphrase })}
                    hint={`At least ${PASSPHRASE_MIN} characters. The encrypted file is downloaded, for other browsers and if this one loses the key`}
                  />
                  <Field
                    label="Repeat the passphrase"
                    kind="password"
                    value={founder.again}
                    onChange={again => setFounder({ ...founder, again })}
                    error={
                      founder.again && !founder.passphrase.startsWith(founder.again)
                        ? 'The passphrases differ'
                        : undefined
                    }
                  />
                </div>
              )}
              <Check value={founder.noCopy} onChange={noCopy => setFounder({ ...founder, noCopy })}>
                No file: I accept that the key is lost if this site's data is cleared
              </Check>
            </Panel>
          </form>
          <Others n={n} set={set} />
          <details className="panel more">
            <summary>More options: application, constitution, backups</summary>
            <Options n={n} set={set} />
          </details>
        </div>
        <aside aria-label="Review">
          <Panel title="Review + create">
            <Facts
              rows={[
                ['Network', n.name || '–'],
                ['Nodes', `${n.nodeCount}${n.zones.length ? ` over ${n.zones.join(', ')}` : ''}`],
                ['Members', all.map(m => m.name).join(', ') || '–'],
                ['Application', applications.find(a => a.value === n.app)?.name],
                ['Constitution', wantsOwnConstitution(n) ? 'your own' : 'default'],
                [
                  'Backups',
                  n.backupEvery === '24h' ? 'every day' : n.backupEvery === '1h' ? 'every hour' : 'on request',
                ],
              ]}
            />
            <p className="small muted">
              <b>Virtual nodes</b> are for development only: the operator of the machine can read their data. Nodes are
              virtual unless this server runs them on confidential hardware.
            </p>
            {error !== undefined && <ProblemView error={error} />}
            <Button kind="primary" type="submit" form="create" disabled={busy || !!missing}>
              {busy ? 'Creating…' : 'Create network'}
            </Button>
            <p className="small muted" role="status">
              {missing && `${missing}.`}
            </p>
            <details className="how">
              <summary>On the command line, and as an API request</summary>
              <div className="stack">
                <p className="small muted">The file contains certificates and public keys, but no private keys.</p>
                <Cli line={intent.cli} />
                <div className="row">
                  <Button
                    onPress={() =>
                      download(
                        `${n.name}.json`,
                        JSON.stringify({ name: n.name, resourceGroup: n.group, ...(intent.body as object) }, null, 2),
                        'application/json',
                      )
                    }
                  >
                    Download {n.name || 'network'}.json
                  </Button>
                </div>
                <Request intent={intent} />
              </div>
            </details>
          </Panel>
        </aside>
      </div>
    </>
  )
}

interface Part {
  n: NewNetwork
  set: (p: Partial<NewNetwork>) => void
}

// Others lists the members that are known before the network exists. All others join later.
function Others({ n, set }: Part) {
  const [adding, setAdding] = useState<'' | 'make' | 'paste'>('')
  const [error, setError] = useState('')
  const recovery = n.members.filter(m => m.encryptionKey).length
  const add = (m: Member) => {
    if (n.members.some(x => x.certificate === m.certificate)) return setError('This member is already in the list.')
    set({ members: [...n.members, m] })
    setAdding('')
  }
  const open = (what: 'make' | 'paste') => {
    setError('')
    setAdding(what)
  }
  return (
    <Panel
      title="Other members"
      actions={
        <>
          <Button onPress={() => open('make')}>Create another key</Button>
          <Button onPress={() => open('paste')}>Enter a certificate</Button>
        </>
      }
    >
      {!n.members.length && <p className="muted">None yet. You can also add members when the network runs.</p>}
      {n.members.length > 0 && (
        <ul className="steps">
          {n.members.map((m, i) => (
            <MemberLine
              key={m.certificate}
              m={m}
              onRemove={() => set({ members: n.members.filter((_, j) => j !== i) })}
            />
          ))}
        </ul>
      )}
      {n.members.length > 0 && recovery === 0 && (
        <p className="small muted">
          Without a recovery member, the operator member holds the only recovery share. With this share and the disk of
          a node, the operator can decrypt the private data.
        </p>
      )}
      <Dialog title="Create a key for a member" open={adding === 'make'} onClose={() => setAdding('')}>
        <MakeKey
          network={n.name.toLowerCase()}
          onDone={(m, who) => add({ name: who, certificate: m.certificate, encryptionKey: m.encryptionKey })}
        />
        {error && (
          <p className="error" role="alert">
            {error}
          </p>
        )}
      </Dialog>
      <Dialog title="Enter a member's certificate" open={adding === 'paste'} onClose={() => setAdding('')}>
        <Certificate onDone={add} error={error} />
      </Dialog>
    </Panel>
  )
}

function Certificate({ onDone, error }: { onDone: (m: Member) => void; error: string }) {
  const [pem, setPem] = useState('')
  const [enc, setEnc] = useState('')
  const [name, setName] = useState('')
  const [problem, setProblem] = useState('')
  const add = () => {
    try {
      if ((pem + enc).includes('PRIVATE KEY'))
        throw new Error(
          'The input contains a private key. Enter only the certificate and the public key. Replace the private key: it is no longer secret.',
        )
      const c = parsePEMCertificate(pem)
      if (!['P-256', 'P-384', 'P-521'].includes(c.algorithm))
        throw new Error(`Unsupported key: ${c.algorithm}. Use a certificate with a key on P-256, P-384 or P-521.`)
      setProblem('')
      onDone({
        name: name || c.subject.replace(/^CN=/, ''),
        certificate: `${pem.trim()}\n`,
        encryptionKey: enc.trim() || undefined,
      })
    } catch (e) {
      setProblem(e instanceof Error ? e.message : 'Not a certificate. Enter a PEM certificate.')
    }
  }
  return (
    <>
      <Drop
        label="Certificate file"
        onFiles={async ([f]) => {
          setPem('')
          if (f) setPem(await readPEM(f))
        }}
      />
      <Field label="Certificate" rows={4} value={pem} onChange={setPem} error={problem || error} hint="PEM" />
      <Field
        label="Encryption key (optional)"
        rows={3}
        value={enc}
        onChange={setEnc}
        hint="PEM of an RSA public key, for a recovery member"
      />
      <Field label="Member name" value={name} onChange={setName} />
      <div className="row end">
        <Button kind="primary" onPress={add} disabled={!pem}>
          Add member
        </Button>
      </div>
    </>
  )
}

function MemberLine({ m, onRemove }: { m: Member; onRemove: () => void }) {
  const [id, setID] = useState('')
  useEffect(() => {
    void memberID(parsePEMCertificate(m.certificate).der).then(setID, () => undefined)
  }, [m.certificate])
  return (
    <li>
      <Icon name="people" />
      <div className="body">
        <b>{m.name}</b> <span className="tag">{m.encryptionKey ? 'recovery' : 'no recovery'}</span>{' '}
        <Identifier value={id} label="the member ID" />
      </div>
      <Button kind="quiet" onPress={onRemove}>
        Remove {m.name}
      </Button>
    </li>
  )
}

const Group = ({ title, children }: { title: string; children: ReactNode }) => (
  <section className="stack">
    <h3>{title}</h3>
    {children}
  </section>
)

// Options has a default for each of its fields.
function Options({ n, set }: Part) {
  return (
    <div className="stack wide">
      <Choices label="Application" value={n.app} onChange={app => set({ app })} options={applications} />
      {n.app !== 'sample' && n.app !== 'customImage' && (
        <p className="hint">
          Users open its page at the network’s address, under /app/. Members first add users and vote for rules:{' '}
          <a href={`/portal/docs/develop/example-${n.app}`} target="_blank" rel="noreferrer">
            how to use it
          </a>
          .
        </p>
      )}
      <ConstitutionStep n={n} set={set} />
      <Choices
        label="Backups"
        value={n.backupEvery}
        onChange={backupEvery => set({ backupEvery })}
        options={[
          { value: '24h', name: 'Every day' },
          { value: '1h', name: 'Every hour' },
          { value: '', name: 'On request' },
        ]}
      />
      <Field
        label="Backup store"
        value={n.backupTarget}
        onChange={backupTarget => set({ backupTarget })}
        hint="Address that begins with file: or s3:. Empty: default of the managed service"
      />
      <Group title="Placement">
        <Field
          label="Zones"
          value={n.zones.join(', ')}
          onChange={v =>
            set({
              zones: v
                .split(',')
                .map(s => s.trim())
                .filter(Boolean),
            })
          }
          hint="Labels, separated by commas. Nodes are distributed over the zones"
        />
        <Field label="Resource group" value={n.group} onChange={group => set({ group })} />
        <Field
          label="Location"
          value={n.location}
          onChange={location => set({ location })}
          hint="A label. All nodes run on the machine of the managed service"
        />
        <Check value={n.deleteProtection} onChange={deleteProtection => set({ deleteProtection })}>
          Protect the network from deletion
        </Check>
      </Group>
    </div>
  )
}

function ConstitutionStep({ n, set }: Part) {
  const own = wantsOwnConstitution(n)
  return (
    <>
      <Choices
        label="Constitution"
        value={own ? 'own' : 'shipped'}
        onChange={v => set(v === 'own' ? { ownConstitution: true } : { ownConstitution: false, constitution: '' })}
        options={[
          {
            value: 'shipped',
            name: 'Default',
            text: 'A majority of members decides. The operator member alone can only run nodes: add and replace them, renew certificates, create snapshots',
          },
          {
            value: 'own',
            name: 'Your own',
            text: 'JavaScript with the same functions. It must allow the operator member to run nodes',
          },
        ]}
      />
      {own && (
        <>
          <Drop
            label="Constitution file"
            onFiles={async ([f]) => {
              set({ ownConstitution: true, constitution: '' }) // so that the step waits if the file is refused
              if (f) set({ constitution: await readText(f) })
            }}
          />
          <Field
            label="Text"
            rows={10}
            value={n.constitution}
            onChange={constitution => set({ ownConstitution: true, constitution })}
            hint={constitutionMissing(n)}
          />
          <Cli line={lintConstitution()} />
        </>
      )}
    </>
  )
}
