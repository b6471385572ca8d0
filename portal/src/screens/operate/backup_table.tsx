// The list of a network's backups, and what can be done with each.
import type { ReactNode } from 'react'
import { ticketFor } from '../../api/http'
import type * as api from '../../api/portal'
import { storeOf } from '../../commands'
import { networkOf, rehearse, removeBackup } from '../../intents'
import { Act } from '../../network/act'
import { Button, Notice, Table, dateTime, plain } from '../../ui/ui'
import { BackupLoss } from './backup_deletion'

export const isVerified = (b: api.Backup) => !!b.view && !!b.verifiedAt && !b.verifiedAt.startsWith('0001')

// stateOf says what the checks of a backup have found.
export function stateOf(b: api.Backup): ['failed' | 'healthy' | 'unknown', string] {
  if (b.damage) return ['failed', 'Damaged']
  if (b.noRecoveryShares) return ['failed', 'No recovery shares']
  return isVerified(b) ? ['healthy', `Up to ${b.view}.${b.seqno}`] : ['unknown', 'Not known']
}

const notesOf = (b: api.Backup) =>
  [
    b.continual && 'continuous',
    b.expiresAt && `final, expires ${dateTime(new Date(b.expiresAt))}`,
    b.blocksErasure && 'has erased data',
    storeOf(b) && b.target !== 'store:default' && `in ${plain(b.target!)}`,
  ].filter(Boolean)

interface TableProps {
  backups: api.Backup[]
  empty?: ReactNode
  actions: (b: api.Backup) => ReactNode
  actionsWidth?: number
}

export function BackupTable({ backups, empty, actions, actionsWidth }: TableProps) {
  const idOf = (b: api.Backup) => `${b.target} ${b.share}` // a continuous backup has the same name in each store
  return (
    <>
      {backups
        .filter(b => b.damage)
        .map(b => (
          <Notice key={idOf(b)} tone="attention">
            {b.share} is damaged: {b.damage}
          </Notice>
        ))}
      <Table
        label="Backups"
        rows={backups}
        id={idOf}
        empty={empty}
        columns={[
          {
            kind: 'name',
            name: 'Name',
            value: b => b.share,
            cell: b => <div className="small muted">{notesOf(b).join(', ')}</div>,
            width: 230,
          },
          { kind: 'time', name: 'Last written', value: b => b.at, bare: true },
          { kind: 'status', name: 'Verified', value: stateOf, extra: true },
          { kind: 'number', name: 'Size', value: b => b.sizeBytes, unit: 'bytes', extra: true },
          { kind: 'number', name: 'Last transaction', value: b => b.seqno, width: 140, extra: true },
          {
            kind: 'actions',
            name: 'Actions',
            width: actionsWidth,
            cell: b => <span className="row end">{actions(b)}</span>,
          },
        ]}
      />
    </>
  )
}

async function download(n: api.Network, b: api.Backup) {
  const a = document.createElement('a')
  a.href = await ticketFor(`/portal/v1/networks/${encodeURIComponent(n.name)}/backups/${encodeURIComponent(b.share)}`)
  a.download = `${b.share}.tar`
  a.click()
}

interface ActionProps {
  n: api.Network
  b: api.Backup
  all: api.Backup[]
  busy?: string
  onRestore: (b: api.Backup) => void
  onUnsaved: (error: unknown) => void
}

export function BackupActions({ n, b, all, busy, onRestore, onUnsaved }: ActionProps) {
  const save = () => {
    onUnsaved(undefined)
    download(n, b).catch(onUnsaved)
  }
  return (
    <>
      {!n.attached && (
        <>
          <Button why={n.refused?.grant} onPress={() => onRestore(b)}>
            Restore
          </Button>
          <Act
            intent={rehearse(n, b)}
            why={busy}
            confirm={
              <p>
                Restores the backup to a temporary network, checks that it serves, and deletes it. The running network
                does not change.
              </p>
            }
          >
            Rehearse
          </Act>
        </>
      )}
      <Button why={n.refused?.govern} onPress={save}>
        Download
      </Button>
      <Act
        danger
        stay
        intent={removeBackup(networkOf(b), b)}
        type={n.name}
        confirm={<BackupLoss going={[b]} all={all} />}
      >
        Delete
      </Act>
    </>
  )
}
