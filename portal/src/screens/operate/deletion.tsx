// The dialog that deletes a network. It says first whether a backup outlives the network.
import { type UseQueryResult, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link } from 'wouter'
import * as api from '../../api/portal'
import { remove } from '../../intents'
import { Act } from '../../network/act'
import { isLedger } from '../../network/kind'
import { count } from '../../ui/format'
import { Check, Notice, Time, plain } from '../../ui/ui'

// outliving returns the backups that stay after a deletion. The status can name one that was deleted since, so the
// store's list counts if it is known.
export function outliving(last?: api.Backup, listed?: api.Backup[]): api.Backup[] {
  const all = listed ?? (last ? [last] : [])
  return all.filter(b => !b.networkDeleted) // those are of an earlier network
}

export const canRestore = (b: api.Backup) => !b.damage && !b.noRecoveryShares

// lackOf says why none of these backups can bring a network back, or returns ''.
export function lackOf(backups: api.Backup[]): string {
  if (!backups.length) return 'has no backup'
  return backups.some(canRestore) ? '' : 'has no backup that can be restored: each is damaged or lacks recovery shares'
}

// unsaved counts the transactions after the newest backup that can be restored. Without one, lackOf applies.
export function unsaved(status: api.Network['status'], backups: api.Backup[]): number {
  const newest = backups.filter(canRestore).sort((a, b) => Date.parse(b.at) - Date.parse(a.at))[0]
  return newest ? Math.max(0, (status.committedSeqno ?? 0) - (newest.seqno ?? 0)) : 0
}

export function DeleteNetwork({ n }: { n: api.Network }) {
  const [skips, setSkips] = useState(false)
  return (
    <Act
      danger
      intent={remove(n, skips)}
      type={n.name}
      why={n.deleteProtection ? 'Protected from deletion.' : undefined}
      confirm={
        n.attached ? (
          <p>
            The server forgets the network, and tells nobody of its votes any more. Its nodes run on, and its backups
            stay until somebody deletes them.
          </p>
        ) : (
          <Consequences n={n} skips={skips} onSkips={setSkips} />
        )
      }
    />
  )
}

function Consequences({ n, skips, onSkips }: { n: api.Network; skips: boolean; onSkips: (v: boolean) => void }) {
  // A choice from an earlier dialog must not be preselected.
  useEffect(() => () => onSkips(false), [onSkips])
  const stored = useQuery({
    queryKey: ['backups before deletion', n.name],
    queryFn: () => api.backups(n.name),
    gcTime: 0,
  })
  const days = stored.data?.finalBackupDays
  return (
    <>
      {days && !skips ? <FinalBackup n={n} days={days} /> : <Loss n={n} stored={stored} />}
      {(!!days || stored.isError) && (
        <Check value={skips} onChange={onSkips}>
          Make no final backup
        </Check>
      )}
    </>
  )
}

// FinalBackup promises a backup only if the server can make one.
export function FinalBackup({ n, days }: { n: api.Network; days: number }) {
  const kept = n.status.conditions?.find(c => c.type === 'DisksKept' && c.status === 'True')
  if (kept)
    return (
      <Notice tone="attention">
        A final backup cannot include kept disks, so the deletion fails until they have left the server’s data
        directory: {plain(kept.message ?? '')}.
      </Notice>
    )
  return (
    <p>
      Makes a final backup, and then stops all nodes and deletes their ledgers. If the backup fails, nothing is deleted.{' '}
      <b>For {count(days, 'day')}, you can restore the network</b> under Networks. Its other backups stay until somebody
      deletes them.
    </p>
  )
}

// Loss says what a deletion without a final backup loses.
function Loss({ n, stored }: { n: api.Network; stored: UseQueryResult<{ backups: api.Backup[] }> }) {
  const backups = outliving(n.status.lastBackup, stored.data?.backups)
  const lack = !stored.isPending && lackOf(backups)
  const newest = Math.max(0, ...backups.filter(canRestore).map(b => Date.parse(b.at) || 0))
  const behind = stored.isPending ? 0 : unsaved(n.status, backups)
  const toBackups = (
    <Link className="button" href={`/networks/${n.name}/backups`}>
      Go to backups
    </Link>
  )
  return (
    <>
      {stored.isPending && <p className="muted">Looking for backups…</p>}
      {lack && (
        <Notice tone="failed" actions={toBackups}>
          <b>
            This {isLedger(n) ? 'ledger' : 'network'} {lack}.
          </b>{' '}
          If you delete it, all its {isLedger(n) ? 'entries are' : 'data is'} lost for good.
        </Notice>
      )}
      {behind > 0 && (
        <Notice tone="attention" actions={toBackups}>
          The newest backup lacks {count(behind, 'transaction')}, which a deletion loses for good.
        </Notice>
      )}
      {!lack && stored.error && (
        <Notice tone="attention" actions={toBackups}>
          The backups cannot be listed, so it is not known whether one still exists.
        </Notice>
      )}
      <p>
        Stops all nodes and deletes their ledgers. <b>Data without a backup is lost.</b>{' '}
        {newest > 0 && (
          <>
            Last backup: <Time at={new Date(newest).toISOString()} />.
          </>
        )}
      </p>
    </>
  )
}
