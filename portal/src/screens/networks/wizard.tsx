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
  Check,
  Choices,
  Cli,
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
import { allowActivation } from '../../signing/activate'
import { expectConfirmation, keepCharter, makeCharter } from '../../trust/charter'
import { RebootChoice } from './after_reboot'
import { codeMissing, fresh, type Member } from './draft'
import { FoundingMargins } from './margins'
import { AllowedCode, LedgerType, Options } from './options'
import { Others } from './others'
import { Review } from './review'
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
  const [n, setDraft] = useState<NewNetwork>(fresh)
  const [founder, setFounder] = useState<Founder>({ name: '', ...notChosen })
  const [loaded, setLoaded] = useState(false)
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState(false)
  const [started, setStarted] = useState('') // the page of the operation
  const [taken, setTaken] = useState('')
  const names = useQuery({ queryKey: ['summary'], queryFn: api.summary })
  // Only the first response counts: with a later one, the server could change the form just before the click.
  const [virtual, setVirtual] = useState<boolean>()
  if (virtual === undefined && names.data) setVirtual(!!names.data.virtualNodes)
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
    if (loaded) void db.putDraft('network', n).catch(() => undefined)
  }, [n, loaded])

  const nameError =
    n.name && !NAME.test(n.name)
      ? 'Use 3 to 32 letters, digits and hyphens. Begin with a letter, and do not end with a hyphen'
      : names.data?.networks.some(x => x.name.toLowerCase() === n.name.toLowerCase()) || (taken && taken === n.name)
        ? 'This name is taken'
        : ''
  const all = founder.name.trim() ? [{ name: founder.name.trim(), encryptionKey: 'later' }, ...n.members] : n.members
  const isKeyless = all.length > 0 && !all.some(m => m.encryptionKey)
  const missing =
    names.data?.refused.write ||
    (virtual === undefined ? 'Waiting for the managed service' : '') ||
    nameError ||
    (n.name ? '' : 'Enter a name for the network') ||
    founderMissing(founder, n.members.length) ||
    codeMissing(n, virtual) ||
    (isKeyless && !n.allowOperatorShare ? 'Add a member with an encryption key, or give the operator the share' : '') ||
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
        virtual === false && !n.policy && n.allowUncheckedCode,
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

  return (
    <>
      <Title crumb={<Link href="/networks">Networks</Link>}>Create a network</Title>
      <div className="wizard">
        <div className="stack wide">
          {virtual === false && (
            <Panel title="Confidential hardware">
              <OwnPortal next="create the network there" />
              <AllowedCode n={n} set={set} />
              {!n.policy && (
                <Check value={!!n.allowUncheckedCode} onChange={allowUncheckedCode => set({ allowUncheckedCode })}>
                  Go on without a policy file: the operator can choose the code, and so read all data
                </Check>
              )}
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
                  {n.app !== 'key-broker' && 'This example has a page for its users. '}
                  <a
                    href={`/portal/docs/${n.app === 'key-broker' ? 'develop/workloads' : `examples/${n.app}/README`}`}
                    target="_blank"
                    rel="noreferrer"
                  >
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
                hint="It cannot be changed later"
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
            <RebootChoice n={n} set={set} />
            <Panel title={n.members.length ? 'You' : 'You, the first member'}>
              <p className="prose muted">
                Members vote on changes. This browser creates your key.
                {names.data?.refused.grant && ' To sign in with it, you need an invitation from an owner.'}
              </p>
              <Field label="Your name" value={founder.name} onChange={name => setFounder({ ...founder, name })} />
              <NewKeyFields value={founder} onChange={chosen => setFounder({ ...founder, ...chosen })} />
            </Panel>
          </form>
          <Others n={n} set={set} />
          {isKeyless && (
            <Notice tone="attention">
              <p>No member has an encryption key, so no member can hold a recovery share.</p>
              <Check value={!!n.allowOperatorShare} onChange={allowOperatorShare => set({ allowOperatorShare })}>
                Give the operator the only share, with which it can read all data
              </Check>
            </Notice>
          )}
          <FoundingMargins founders={all} ownConstitution={wantsOwnConstitution(n)} />
          <details className="panel more">
            <summary>More options: constitution, {virtual !== false && 'code, '}curve, backups, placement</summary>
            <Options n={n} set={set} withCode={virtual !== false} />
          </details>
        </div>
        <aside aria-label="Review">
          <Panel>
            <Review n={n} members={all.map(m => m.name)} virtual={virtual} />
            {error !== undefined && <ProblemView error={error} />}
            <Button kind="primary" type="submit" form="create" disabled={busy || !!missing}>
              {busy ? 'Creating…' : 'Create network'}
            </Button>
            <p className="small muted" role="status">
              {missing && `${missing}.`}
            </p>
            <details className="how">
              <summary>Command line and API</summary>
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
