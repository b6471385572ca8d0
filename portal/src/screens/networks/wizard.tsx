import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { Link, useLocation } from 'wouter'
import { inviteOwnKey } from '../../api/people'
import * as api from '../../api/portal'
import * as db from '../../crypto/db'
import { createNetwork, type NewNetwork } from '../../intents'
import { createKey } from '../../lock/keyring'
import { NewKeyFields, notChosen, passphraseMissing, type Chosen } from '../../lock/new_passphrase'
import {
  Button,
  Choices,
  Cli,
  Facts,
  Field,
  Notice,
  Panel,
  ProblemView,
  Segments,
  Title,
  count,
  download,
} from '../../ui/ui'
import { Request, run } from '../../network/act'
import { applications } from '../../network/applications'
import { DEFAULT_CURVE, curveNames } from '../../network/curve'
import { allowActivation } from '../../signing/activate'
import { expectConfirmation, keepCharter, makeCharter } from '../../trust/charter'
import { RebootChoice, rebootChoice } from './after_reboot'
import { fresh, type Member } from './draft'
import { FoundingMargins } from './margins'
import { AllowedCode, LedgerType, Options } from './options'
import { Others } from './others'
import { wantsOwnConstitution, constitutionMissing } from './constitution'
import { OwnPortal } from '../../signing/own_portal'
import { createdAt } from '../../network/trust'

const NAME = /^[A-Za-z][A-Za-z0-9-]{1,30}[A-Za-z0-9]$/

// Founder is the member who creates the network, before there is a key.
interface Founder extends Chosen {
  name: string
}

function founderMissing(f: Founder, others: number): string {
  if (!f.name.trim()) return others ? '' : 'Enter your name, or add a member'
  return passphraseMissing(f)
}

// makeFounder creates the founder's keys in this browser. The key file is downloaded and has been
// opened with the passphrase when this returns.
async function makeFounder(f: Founder, network: string): Promise<Member> {
  const name = f.name.trim()
  const { certificate, encryptionKey } = await createKey(network.toLowerCase(), name, true, f)
  return { name, certificate, encryptionKey, madeHere: true }
}

// Wizard creates a network on one page: a name, a founder, and defaults for all else.
export function Wizard() {
  const [, go] = useLocation()
  const [draft, setDraft] = useState<NewNetwork>(fresh)
  const [founder, setFounder] = useState<Founder>({ name: '', ...notChosen })
  const [loaded, setLoaded] = useState(false)
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState(false)
  const [started, setStarted] = useState('') // the page of the operation
  const [taken, setTaken] = useState('')
  const names = useQuery({ queryKey: ['summary'], queryFn: api.summary })
  // Only the first response counts: with a later one, the server could change the choice just before the click.
  const [virtual, setVirtual] = useState<boolean>()
  if (virtual === undefined && names.data) setVirtual(!!names.data.virtualNodes)
  // Sealed resume lets the host roll back, so it is not preselected for a founder who names code in the charter.
  const preselected = virtual && !draft.policy ? 'SealedResume' : 'People'
  const n: NewNetwork = useMemo(() => ({ afterReboot: preselected, ...draft }), [draft, preselected])
  const set = (part: Partial<NewNetwork>) => setDraft(old => ({ ...old, ...part }))

  useEffect(() => {
    void db
      .draft<NewNetwork>('network')
      .then(
        d => d && setDraft({ ...fresh, ...d }),
        () => undefined,
      )
      .finally(() => setLoaded(true))
  }, [])
  useEffect(() => {
    if (loaded) void db.putDraft('network', draft).catch(() => undefined)
  }, [draft, loaded])

  const nameError =
    n.name && !NAME.test(n.name)
      ? 'Use 3 to 32 letters, digits and hyphens. Begin with a letter, and do not end with a hyphen'
      : names.data?.networks.some(x => x.name.toLowerCase() === n.name.toLowerCase()) || (taken && taken === n.name)
        ? 'This name is taken'
        : ''
  const missing =
    names.data?.refused.write ||
    (virtual === undefined ? 'Waiting for the managed service' : '') ||
    nameError ||
    (n.name ? '' : 'Enter a name for the network') ||
    founderMissing(founder, n.members.length) ||
    (wantsOwnConstitution(n) && !['customImage', 'ledger'].includes(n.app)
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
        setFounder({ name: '', ...notChosen })
      }
      const keys = await db.keys()
      for (const k of keys) {
        for (const m of members)
          if (m.certificate === k.certificate && k.network !== n.name.toLowerCase())
            await db.changeKey(k.memberId, () => ({ network: n.name.toLowerCase() }))
      }
      await keepCharter(n.name, await makeCharter({ ...n, members }))
      await expectConfirmation(n.name)
      await db.dropPin(n.name) // of a network that had the name before
      await db.putDraft(createdAt(n.name), Date.now())
      const made = keys.filter(k => members.some(m => m.madeHere && m.certificate === k.certificate))
      await allowActivation(
        n.name,
        made.map(k => k.memberId),
      )
      let next = `/networks/${n.name}`
      await run(createNetwork({ ...n, members }), operation => {
        next = `${operation}?continue`
      })
      setStarted(next)
      await db.dropDraft('network')
      const created = await api.network(n.name)
      if (!created.refused?.grant) for (const k of made) await inviteOwnKey(created, k)
      go(next)
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }

  if (started)
    return (
      <>
        <Title crumb={<Link href="/networks">Networks</Link>}>Create {n.name}</Title>
        {error !== undefined && (
          <>
            <Notice
              tone="info"
              actions={
                <Link className="button" href={started}>
                  Continue
                </Link>
              }
            >
              The network is being created, but your key cannot sign in yet. Invite yourself under Members, and accept
              with this key.
            </Notice>
            <ProblemView error={error} />
          </>
        )}
      </>
    )

  const all = founder.name.trim() ? [{ name: founder.name.trim(), encryptionKey: 'later' }, ...n.members] : n.members
  return (
    <>
      <Title
        crumb={<Link href="/networks">Networks</Link>}
        lead="Start with a ledger or an example, or deploy your own application later."
      >
        Create a network
      </Title>
      <div className="wizard">
        <div className="stack wide">
          {virtual === false && (
            <Panel title="Confidential hardware">
              <OwnPortal next="create the network there" />
              <AllowedCode n={n} set={set} />
            </Panel>
          )}
          <form
            id="create"
            className="stack wide"
            onSubmit={e => {
              e.preventDefault()
              void create()
            }}
          >
            <Panel>
              <Choices label="Application" value={n.app} onChange={app => set({ app })} options={applications} />
              {n.app === 'ledger' && <LedgerType n={n} set={set} />}
              {!['ledger', 'sample', 'customImage'].includes(n.app) && (
                <p className="hint">
                  This example has a page for its users.{' '}
                  <a href={`/portal/docs/examples/${n.app}/README`} target="_blank" rel="noreferrer">
                    Read how it works
                  </a>
                  .
                </p>
              )}
            </Panel>
            <Panel title="Network">
              <Field
                label="Name"
                value={n.name}
                onChange={name => set({ name })}
                error={nameError}
                hint="Unique in this managed service. It cannot be changed later"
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
            {virtual !== undefined && <RebootChoice n={n} set={set} />}
            <Panel title={n.members.length ? 'You' : 'You, the first member'}>
              <p className="prose muted">
                Members govern the network: they vote on its code, members and rules. Your key is created in this
                browser when you press <i>Create network</i>, and you join with it when the network runs. Only its
                certificate leaves the browser.{' '}
                {names.data?.refused.grant
                  ? 'To sign in with it, you need an invitation from an owner.'
                  : 'You can sign in with it, as a member.'}
              </p>
              <Field
                label="Your name"
                value={founder.name}
                onChange={name => setFounder({ ...founder, name })}
                hint="The name that other members see"
              />
              <NewKeyFields value={founder} onChange={chosen => setFounder({ ...founder, ...chosen })} />
            </Panel>
          </form>
          <Others n={n} set={set} />
          <FoundingMargins founders={all} ownConstitution={wantsOwnConstitution(n)} />
          <details className="panel more">
            <summary>More options: constitution, {virtual !== false && 'code, '}curve, backups, placement</summary>
            <Options n={n} set={set} withCode={virtual !== false} />
          </details>
        </div>
        <aside aria-label="Review">
          <Panel title="Review + create">
            <Facts
              rows={[
                ['Network', n.name || '–'],
                ['Nodes', `${n.nodeCount}${n.zones.length ? ` over ${n.zones.join(', ')}` : ''}`],
                ['Members', all.map(m => m.name).join(', ') || '–'],
                [
                  'Application',
                  n.app === 'ledger' ? `${n.ledgerType} ledger` : applications.find(a => a.value === n.app)?.name,
                ],
                ['After a reboot', virtual === undefined ? '–' : rebootChoice(n.afterReboot)?.title],
                ['Code of the nodes', n.policy ? `as in ${n.policy.name}` : 'not compared'],
                ['Curve', curveNames[n.curve ?? DEFAULT_CURVE]],
                ['Constitution', wantsOwnConstitution(n) ? 'your own' : 'managed: a majority decides'],
                [
                  'Backups',
                  n.backupEvery === '24h'
                    ? 'at creation, then every day'
                    : n.backupEvery === '1h'
                      ? 'at creation, then every hour'
                      : 'on request',
                ],
              ]}
            />
            <p className="small muted">
              This browser keeps your choices, and joins no service that differs from them. Other founders get them from
              you, as a file under Members.
            </p>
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
