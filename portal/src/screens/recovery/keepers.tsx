// Members' keepers: whether enough of them are ready, how to set one up, and how to revoke it.
import { useState } from 'react'
import { Link } from 'wouter'
import { queries } from '../../api/live'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import { unbase64 } from '../../crypto/bytes'
import type { Pin } from '../../crypto/db'
import type { Held } from '../../crypto/keys'
import { memberName, useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { RebootOutcome, rebootOf } from '../../network/reboot'
import { isOperator } from '../../operator'
import { revokeKeeper } from '../../signing/keeper'
import { FormDialog } from '../../ui/form'
import { Button, Cli, Dialog, EmptyState, Panel, Table, download, plain, type Tone } from '../../ui/ui'

export function Keepers({ n, trust, old }: PageProps & { old: boolean }) {
  const { held, members } = useMembers(n.name)
  const [settingUp, setSettingUp] = useState(false)
  const [revoking, setRevoking] = useState<Held>()
  const nameOf = (m: api.Member) => plain(memberName(m, m.memberId))
  const statusOf = (m: api.Member) =>
    m.keeper?.key ? rebootOf(n, old)?.members?.find(s => s.id === m.memberId && s.hasKeeper) : undefined
  const stateOf = (m: api.Member): [Tone, string] => {
    const status = statusOf(m)
    if (!m.keeper?.key) return ['stopped', 'No keeper']
    if (!status) return ['unknown', 'Not known']
    return status.keeperReady ? ['healthy', 'Alive and current'] : ['attention', 'Not ready']
  }
  return (
    <Panel flush title="After a reboot" actions={<Button onPress={() => setSettingUp(true)}>Set up a keeper</Button>}>
      <div className="pad">
        <RebootOutcome n={n} old={old} />
      </div>
      <Table
        label="Keepers"
        rows={members.filter(m => !isOperator(m)).sort((a, b) => nameOf(a).localeCompare(nameOf(b)))}
        id={m => m.memberId}
        empty={<EmptyState slim>No members.</EmptyState>}
        columns={[
          { kind: 'name', name: 'Member', value: nameOf },
          { kind: 'status', name: 'Keeper', value: stateOf, width: 180 },
          { kind: 'text', name: 'Why', value: m => plain(statusOf(m)?.reason ?? '') },
          {
            kind: 'actions',
            name: 'Actions',
            cell: m => {
              const key = held.find(k => k.memberId === m.memberId)
              return (
                key &&
                m.keeper?.key && (
                  <Button kind="quiet" why={n.refused?.govern} onPress={() => setRevoking(key)}>
                    Revoke
                  </Button>
                )
              )
            },
          },
        ]}
      />
      <details className="how pad">
        <summary>Ask the nodes yourself, or revoke with a key that is elsewhere</summary>
        <div className="stack">
          <Cli line={commands.keeperStatus(n.status.appUri)} />
          <Cli line={commands.revokeKeeper(n.status.appUri)} />
        </div>
      </details>
      {settingUp && <SetUp n={n} pin={trust.pin} own={held[0]} onClose={() => setSettingUp(false)} />}
      {revoking && (
        <FormDialog
          title={`Revoke the keeper of ${plain(revoking.label)}?`}
          action="Revoke keeper"
          danger
          send={() =>
            revokeKeeper(n.name, revoking).then(
              () => void queries.invalidateQueries({ queryKey: ['network', n.name.toLowerCase()] }),
            )
          }
          onClose={() => setRevoking(undefined)}
        >
          <p className="prose">Nodes then refuse its votes, shares and signatures. This needs no vote.</p>
          <p className="prose">
            The keeper still has a copy of your encryption key. If it was stolen,{' '}
            <Link href="/docs/govern/keepers">replace that key too</Link>.
          </p>
        </FormDialog>
      )}
    </Panel>
  )
}

function SetUp({ n, pin, own, onClose }: { n: api.Network; pin?: Pin; own?: Held; onClose: () => void }) {
  const file = pin?.trustFile?.relayed ? undefined : pin?.trustFile
  const hardware = !!(pin?.lastState?.anchor ?? pin?.anchor)?.hardware
  return (
    <Dialog title="Set up a keeper" open onClose={onClose}>
      <p className="prose">
        A keeper is a small program on a machine of yours that is always on. After a reboot of the nodes, it checks the
        recovery and approves it for you. It can do nothing else in your name, but whoever steals it has your recovery
        share.
      </p>
      <h3>1. Get your files</h3>
      {own && !own.exported && (
        <p className="prose s-attention">
          The key of {plain(own.label)} has no file yet.{' '}
          <Link href={`/keys?save=${own.memberId}`}>Get one under Keys</Link>.
        </p>
      )}
      <p className="prose">Copy your key file to the keeper’s machine.</p>
      {hardware ? (
        <p className="prose">
          You also need a trust file that names the nodes’ code.{' '}
          <Link href="/docs/govern/trust-file#write-it">Write it with your policy file</Link>.
        </p>
      ) : (
        <div className="row">
          <Button
            why={file ? undefined : 'This browser has no trust file from a node.'}
            onPress={() => download('trust.json', unbase64(file!.file), 'application/json')}
          >
            Download trust.json
          </Button>
        </div>
      )}
      <h3>2. Set it up</h3>
      <Cli line={commands.setUpKeeper(n.status.appUri, !hardware, own && `${own.label}-key.pem`)} />
      <p className="prose">
        It asks for your passphrase. Then delete the key file there: the keeper needs only its directory. If your keys
        are from the command line, give their name to <code>--as</code> instead.
      </p>
      <h3>3. Keep it running</h3>
      <Cli line={commands.runKeeper()} />
      <p className="prose">
        To start it with the machine, <Link href="/docs/start/install#run-a-keeper">use systemd or a container</Link>.
      </p>
      <div className="row end">
        <Button kind="primary" onPress={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  )
}
