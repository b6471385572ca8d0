import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link } from 'wouter'
import { queries } from '../../api/live'
import * as commands from '../../commands'
import * as db from '../../crypto/db'
import { canDecrypt, type Held } from '../../crypto/keys'
import { UNLOCKED_MINUTES, lockNow } from '../../crypto/unlocked'
import { ManageKey, SaveKeyFile } from '../../lock/manage'
import { LockOffers } from '../../lock/offer'
import { Button, Cli, Dialog, EmptyState, Loading, Panel, Table, Title, type Tone } from '../../ui/ui'
import { kinds } from '../../words'
import { ImportKey, MakeKey } from '../../signing/make_key'
import { dropCharter } from '../../trust/charter'
import { useKnownKeys } from '../../network/members'
import { useParameters } from '../../ui/picker'

function lockOf({ lock }: Held): [Tone, string] {
  if (!lock) return ['attention', 'No lock']
  return ['healthy', lock.passkeys.length ? 'Passkey' : 'Passphrase']
}

export function Keys() {
  const known = useKnownKeys()
  const keys = known ?? []
  const pins = useQuery({ queryKey: ['pins'], queryFn: db.pins })
  const signatures = useQuery({ queryKey: ['signatures'], queryFn: db.signatures })
  useEffect(
    () =>
      db.onChange(() => {
        void queries.invalidateQueries({ queryKey: ['pins'] })
        void queries.invalidateQueries({ queryKey: ['signatures'] })
      }),
    [],
  )
  const [dialog, setDialog] = useState<'make' | 'import' | ''>('')
  const { now, set } = useParameters()
  const saving = keys.find(k => k.memberId === now.save)
  const managing = keys.find(k => k.memberId === now.manage)
  const [forget, setForget] = useState<{ what: string; act: () => Promise<unknown> }>()
  if (!known || pins.isLoading || signatures.isLoading) return <Loading what="the keys in this browser" />
  return (
    <>
      <Title
        actions={
          <>
            <Button onPress={() => setDialog('import')}>Import a key</Button>
            <Button onPress={() => setDialog('make')}>Create a key</Button>
          </>
        }
        lead={
          <>
            This browser keeps these keys for <span className="mono">{location.origin}</span> only. Another address of
            the same server has its own keys. A passphrase or a passkey unlocks a key for {UNLOCKED_MINUTES} minutes.
          </>
        }
      >
        Keys
      </Title>
      <LockOffers keys={keys} />
      <Panel flush title="Members’ keys">
        <Table
          label="Members’ keys"
          rows={keys}
          id={k => k.memberId}
          empty={
            <EmptyState icon="keys" title="No keys">
              Create a key here or with a new network, or import a key file.
            </EmptyState>
          }
          columns={[
            { kind: 'name', name: 'Member', value: k => k.label },
            { kind: 'text', name: 'Network', exact: true, value: k => k.network, width: 130 },
            { kind: 'status', name: 'Lock', value: lockOf, width: 150 },
            {
              kind: 'status',
              name: 'Copy',
              value: k => (k.exported ? ['healthy', 'Exported'] : ['attention', 'The only copy']),
              width: 150,
            },
            { kind: 'identifier', name: 'Member ID', value: k => k.memberId, extra: true },
            {
              kind: 'text',
              name: 'Recovery share',
              value: k => (canDecrypt(k) ? 'Can hold one' : 'No encryption key'),
              width: 150,
              extra: true,
            },
            { kind: 'time', name: 'Last used', value: k => k.usedAt, bare: true, extra: true },
            {
              kind: 'actions',
              name: 'Actions',
              width: 180,
              cell: k => (
                <span className="row">
                  <Button kind="quiet" onPress={() => set({ manage: k.memberId })}>
                    Manage<span className="sr"> {k.label}</span>
                  </Button>
                  <Button
                    kind="quiet"
                    onPress={() =>
                      setForget({ what: `the key of ${k.label}`, act: () => db.forgetKey(k.memberId).then(lockNow) })
                    }
                  >
                    Forget<span className="sr"> {k.label}</span>
                  </Button>
                </span>
              ),
            },
          ]}
        />
      </Panel>
      <Panel flush title="Known networks">
        <Table
          label="Known networks"
          rows={pins.data ?? []}
          id={p => p.network}
          empty={
            <EmptyState slim>
              No known networks. This browser remembers the identity of each network that you open.
            </EmptyState>
          }
          columns={[
            {
              kind: 'name',
              name: 'Network',
              value: p => p.network,
              cell: p => !!p.before?.length && <span className="muted small">{p.before.length} earlier</span>,
            },
            {
              kind: 'status',
              name: 'Identity',
              value: p => (p.how === 'first seen' ? ['attention', 'Not compared'] : ['healthy', 'Confirmed']),
              width: 168,
            },
            { kind: 'identifier', name: 'Fingerprint', value: p => p.key },
            { kind: 'text', name: 'Source', value: p => db.origins[p.how], extra: true },
            { kind: 'time', name: 'Since', value: p => p.at, only: 'date', bare: true, extra: true },
            {
              kind: 'actions',
              name: 'Actions',
              width: 280,
              cell: p => (
                <span className="row">
                  {p.how !== 'by you' && (
                    <Button kind="quiet" onPress={() => void db.changePin(p, now => ({ ...now, how: 'by you' }))}>
                      Confirm fingerprint
                    </Button>
                  )}
                  <Button
                    kind="quiet"
                    onPress={() =>
                      setForget({
                        what: `the identity of ${p.network}, with its trust file and the founder’s file`,
                        act: () => db.dropPin(p.network).then(() => dropCharter(p.network)),
                      })
                    }
                  >
                    Forget<span className="sr"> {p.network}</span>
                  </Button>
                </span>
              ),
            },
          ]}
        />
      </Panel>
      <Panel flush title="Signatures made in this browser">
        <Table
          label="Signatures"
          rows={[...(signatures.data ?? [])].reverse()}
          id={s => String(s.id)}
          empty={<EmptyState slim>No signatures.</EmptyState>}
          columns={[
            { kind: 'time', name: 'Time', value: s => s.at, bare: true },
            {
              kind: 'text',
              name: 'Message',
              value: s => kinds[s.kind] ?? s.kind,
              cell: s => (
                <>
                  {kinds[s.kind] ?? s.kind}
                  {s.proposalId && <span className="mono muted"> {s.proposalId.slice(0, 8)}</span>}
                </>
              ),
            },
            { kind: 'text', name: 'Network', exact: true, value: s => s.network },
            {
              kind: 'text',
              name: 'Member',
              exact: true,
              value: s => keys.find(k => k.memberId === s.memberId)?.label ?? s.memberId.slice(0, 8),
            },
            { kind: 'identifier', name: 'Digest', value: s => s.digest, folded: true },
          ]}
        />
      </Panel>
      <Panel title="Limits of this page">
        <p className="prose">
          The managed service sends this page. If it is malicious, the page can sign other content than it shows. These
          measures reduce the risk, the most effective first:
        </p>
        <ol className="stack prose">
          <li>
            1. Sign elsewhere, with an HSM or with <code>synod</code> on your own machine. Use this page only to read.
          </li>
          <li>
            2. Serve these pages from your own machine with the first command below. The managed service then supplies
            only data.
          </li>
          <li>
            3. Unlock a key only when you mean to sign. A malicious page cannot use a locked key, but it can copy one
            that you unlock.
          </li>
          <li>4. Compare the signatures above with those in the ledger, with the second command below.</li>
        </ol>
        <Cli line={commands.localPortal(location.origin)} />
        <Cli line={commands.verifyGovernance()} />
        <p className="prose">
          Auditors should take{' '}
          <a href="/portal/verify.html" download>
            verify.html
          </a>{' '}
          from a release, not from the party under audit. <Link href="/verify">Verify a receipt</Link>
        </p>
      </Panel>
      {saving && <SaveKeyFile held={saving} onClose={() => set({ save: '' })} />}
      {managing && <ManageKey held={managing} onClose={() => set({ manage: '' })} />}
      <Dialog title="Create a key" open={dialog === 'make'} onClose={() => setDialog('')}>
        <MakeKey network="" onDone={() => setDialog('')} />
      </Dialog>
      <Dialog title="Import a key" open={dialog === 'import'} onClose={() => setDialog('')}>
        <ImportKey network="" onDone={() => setDialog('')} />
      </Dialog>
      <Dialog title={`Forget ${forget?.what ?? ''}?`} open={!!forget} onClose={() => setForget(undefined)}>
        <p className="prose">
          This browser deletes it. A key without an exported file is lost. A renewed certificate with the same key stops
          working here too.
        </p>
        <div className="row end">
          <Button onPress={() => setForget(undefined)}>Cancel</Button>
          <Button danger kind="primary" onPress={() => void forget!.act().then(() => setForget(undefined))}>
            Forget
          </Button>
        </div>
      </Dialog>
    </>
  )
}
