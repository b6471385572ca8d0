// Members' keepers: whether enough of them are ready, and how to revoke it.
import { useState } from 'react'
import { Link } from 'wouter'
import { queries } from '../../api/live'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import type { Held } from '../../crypto/keys'
import { addressForOthers } from '../../network/kind'
import { memberName, useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { RebootOutcome, rebootOf } from '../../network/reboot'
import { isOperator } from '../../operator'
import { revokeKeeper } from '../../signing/keeper'
import { FormDialog } from '../../ui/form'
import { Button, Cli, EmptyState, Panel, Table, plain, type Tone } from '../../ui/ui'
import { SetUpKeeper } from './keeper_setup'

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
    return status.keeperReady ? ['healthy', 'Running and up to date'] : ['attention', 'Not ready']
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
          { kind: 'status', name: 'Keeper', value: stateOf, width: 240 },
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
          <Cli line={commands.keeperStatus(addressForOthers(n))} />
          <Cli line={commands.revokeKeeper(addressForOthers(n))} />
        </div>
      </details>
      {settingUp && <SetUpKeeper n={n} pin={trust.pin} own={held[0]} onClose={() => setSettingUp(false)} />}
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
            <Link href="/docs/operate/after-reboot#revoke-it">replace that key too</Link>.
          </p>
        </FormDialog>
      )}
    </Panel>
  )
}
