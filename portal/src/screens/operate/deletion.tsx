// What the dialog that deletes a network says: first, whether a backup outlives it.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import * as api from '../../api/portal'
import { isLedger } from '../../network/kind'
import { count } from '../../ui/format'
import { Notice, Time } from '../../ui/ui'

// outliving returns the backups that stay after a deletion. The status can name one that was deleted since, so the
// store's list counts if it is known. That leaves out a continuous backup unless it is damaged.
export function outliving(created: string, last?: api.Backup, listed?: api.Backup[]): api.Backup[] {
  const isUnlisted = !listed || (last?.continual && !listed.some(b => b.continual))
  const all = [...(last && isUnlisted ? [last] : []), ...(listed ?? [])]
  return all.filter(b => Date.parse(b.at) >= Date.parse(created)) // older ones are of an earlier network with this name
}

const canRestore = (b: api.Backup) => !b.damage && !b.noRecoveryShares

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

export function Deletion({ n }: { n: api.Network }) {
  const stored = useQuery({
    queryKey: ['backups before deletion', n.name],
    queryFn: () => api.backups(n.name),
    gcTime: 0,
  })
  const backups = outliving(n.createdAt, n.status.lastBackup, stored.data)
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
