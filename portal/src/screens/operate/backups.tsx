import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useSearch } from 'wouter'
import * as api from '../../api/portal'
import { backup, schedule } from '../../intents'
import {
  Button,
  Check,
  Dialog,
  EmptyState,
  Facts,
  Field,
  Loading,
  Notice,
  Panel,
  ProblemView,
  Stat,
  Stats,
  Title,
  ago,
  count,
  duration,
  timeOf,
  useNow,
} from '../../ui/ui'
import { Act, How, run } from '../../network/act'
import { Crumb, type PageProps } from '../../network/page'
import { Erasure } from './backup_deletion'
import { BackupActions, BackupTable, isVerified } from './backup_table'
import { RestoreDialog } from './restore'

const periods: Record<number, string> = { 3600: 'hour', 86400: 'day' }
const everyOf = (s: number) => (s ? `every ${periods[s] ?? duration(s)}` : 'never')
const key = (n: api.Network, what: string) => ['network', n.name.toLowerCase(), what]

const recentOf = (n: api.Network) => n.status.conditions?.find(c => c.type === 'BackupRecent')

function storeWords(n: api.Network): string {
  if (n.status.conditions?.some(c => c.type === 'BackupOffServer' && c.reason !== 'NoSchedule'))
    return 'the server’s own disk, and lost with it'
  return n.backupTarget ? 'set for this network' : 'default store of the managed service'
}

// lossOf says what is gone if all nodes are lost now.
export function lossOf(n: api.Network, now: number): { text: string; note: string; tone?: 'failed' } {
  const last = timeOf(n.status.lastBackup?.at)
  if (!last) return { text: 'everything', note: 'There is no backup.', tone: 'failed' }
  if (n.status.lastBackup?.noRecoveryShares)
    return { text: 'everything', note: 'The last backup has no recovery shares: nobody could open it.', tone: 'failed' }
  const recent = recentOf(n)
  if (recent?.status === 'Unknown') return { text: 'not known', note: recent.message ?? '' }
  const tip = Math.max(n.status.committedSeqno ?? 0, ...(n.status.nodes ?? []).map(s => s.seqno ?? 0))
  if (!tip) return { text: 'not known', note: 'No node has reported its last transaction.' }
  const behind = Math.max(0, tip - (n.status.lastBackup?.seqno ?? 0))
  const copied = `The last copy was made ${ago(last.getTime() - now)}.`
  return behind
    ? { text: count(behind, 'transaction'), note: `The service’s own, such as signatures, count too. ${copied}` }
    : { text: 'nothing', note: `${copied} It has all transactions.` }
}

export function Backups({ n }: PageProps) {
  const now = useNow()
  const ops = useQuery({ queryKey: key(n, 'operations'), queryFn: () => api.operations(n.name) })
  const list = useQuery({
    queryKey: [...key(n, 'backups'), n.status.lastBackup?.share, recentOf(n)?.reason],
    queryFn: () => api.backups(n.name),
  })
  const [restoring, setRestoring] = useState<api.Backup>()
  const [planning, setPlanning] = useState(new URLSearchParams(useSearch()).has('schedule') && !n.refused?.operate)
  const [unsaved, setUnsaved] = useState<unknown>()
  const all = list.data?.backups ?? []
  const rehearsal = (ops.data ?? []).find(o => o.kind === 'rehearse')
  const busy = n.operation ? 'An operation is running.' : undefined
  const waits = ['WaitForMembers', 'Wait: Keepers'].includes(n.operation?.steps?.at(-1)?.name ?? '')
  const last = n.status.lastBackup
  const loss = lossOf(n, now)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        actions={
          <Act
            primary
            intent={backup(n)}
            why={waits ? undefined : busy}
            confirm={
              <p>
                Copies the committed files of the ledger and the latest snapshot to the backup store. Then verifies the
                copies.
              </p>
            }
          />
        }
      >
        Backups
      </Title>
      <Erasure n={n} backups={all} />
      <Stats label="Backups now">
        <Stat label="Without the nodes, you would lose" value={loss.text} tone={loss.tone} note={loss.note} />
        <Stat
          label="Last backup"
          value={last ? ago(Date.parse(last.at) - now) : 'never'}
          note={
            last && isVerified(last)
              ? `checked by the server up to ${last.view}.${last.seqno}`
              : last
                ? last.continual
                  ? 'copied as the ledger grows'
                  : 'in the store'
                : 'Make one now'
          }
        />
        {!n.attached && (
          <Stat
            label="Last rehearsal"
            value={rehearsal ? ago(Date.parse(rehearsal.startedAt) - now) : ops.data ? 'never' : '–'}
            href={rehearsal && `/operations/${rehearsal.id}`}
            note={
              !rehearsal
                ? ops.data && 'Rehearse a restore to know that it works'
                : rehearsal.status === 'Succeeded'
                  ? `served after ${duration((Date.parse(rehearsal.endedAt!) - Date.parse(rehearsal.startedAt)) / 1000)}`
                  : rehearsal.ended
                    ? 'It failed'
                    : 'It is running'
            }
          />
        )}
      </Stats>
      <Panel
        title="Schedule"
        actions={
          <Button why={n.refused?.operate} onPress={() => setPlanning(true)}>
            Change the schedule
          </Button>
        }
      >
        <Facts
          rows={[
            [
              'Whole backups',
              n.backupEverySeconds
                ? `${everyOf(n.backupEverySeconds)}, ${n.backupKeep ? `the last ${n.backupKeep} are kept` : 'all are kept'}`
                : 'only by hand',
            ],
            ['Continuous copy', n.backupContinuous ? 'on: each write is copied within a minute' : 'off'],
            ['Store', storeWords(n)],
          ]}
        />
        {!n.backupEverySeconds && !n.backupContinuous && (
          <Notice tone="info">Nobody makes backups unless you do. Set a schedule.</Notice>
        )}
      </Panel>
      <Panel flush title="Backups">
        {list.error && <ProblemView error={list.error} retry={() => void list.refetch()} />}
        {unsaved !== undefined && <ProblemView error={unsaved} />}
        {list.isLoading ? (
          <Loading what="the backups" />
        ) : (
          list.data && (
            <BackupTable
              backups={all}
              empty={
                <EmptyState icon="backups" title="No backups" cli={backup(n).cli}>
                  The only copies of the ledger are on the disks of the nodes.
                </EmptyState>
              }
              actionsWidth={390}
              actions={b => (
                <BackupActions
                  n={n}
                  b={b}
                  all={all}
                  busy={waits ? undefined : busy}
                  onRestore={setRestoring}
                  onUnsaved={setUnsaved}
                />
              )}
            />
          )
        )}
      </Panel>
      {restoring && <RestoreDialog n={n} b={restoring} busy={busy} onClose={() => setRestoring(undefined)} />}
      {planning && <Plan n={n} onClose={() => setPlanning(false)} />}
    </>
  )
}

function Plan({ n, onClose }: { n: api.Network; onClose: () => void }) {
  const [every, setEvery] = useState(String(n.backupEverySeconds / 3600 || ''))
  const [keep, setKeep] = useState(String(n.backupKeep || ''))
  const [continuous, setContinuous] = useState(n.backupContinuous)
  const [target, setTarget] = useState('')
  const [error, setError] = useState<unknown>()
  const hours = Number(every || 0)
  const intent = schedule(n, {
    every: hours ? `${hours}h` : '',
    keep: Number(keep || 0),
    continuous,
    target: target.trim() || undefined,
  })
  return (
    <Dialog title="Backup schedule" open onClose={onClose}>
      <Field
        kind="number"
        label="Hours between whole backups"
        value={every}
        onChange={setEvery}
        hint="Empty: only by hand"
        error={hours < 0 ? 'Use a positive number.' : undefined}
      />
      <Field
        kind="number"
        label="Backups to keep"
        value={keep}
        onChange={setKeep}
        hint="Empty: all. Older scheduled ones are deleted"
      />
      <Field
        label="Another store"
        value={target}
        onChange={setTarget}
        hint="store:NAME of the managed service, or an address that begins with s3: or file:. Empty: the present one"
      />
      <Check value={continuous} onChange={setContinuous}>
        Copy each ledger file as soon as it is complete. A loss of all nodes then loses at most the last minute or so
      </Check>
      <How intent={intent} />
      {error !== undefined && <ProblemView error={error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          disabled={!(hours >= 0)}
          onPress={() => void run(intent, () => {}).then(onClose, setError)}
        >
          Save the schedule
        </Button>
      </div>
    </Dialog>
  )
}
