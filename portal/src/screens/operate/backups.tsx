import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../../api/portal'
import { ticketFor } from '../../api/http'
import { backup, rehearse, restore, schedule } from '../../intents'
import {
  Button,
  Check,
  Choices,
  DateTime,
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
  Table,
  Title,
  ago,
  count,
  duration,
  number,
  timeOf,
  useNow,
} from '../../ui/ui'
import { Act, How, run } from '../../network/act'
import { Crumb, type PageProps } from '../../network/page'

const periods: Record<number, string> = { 3600: 'hour', 86400: 'day' }
const everyOf = (s: number) => (s ? `every ${periods[s] ?? duration(s)}` : 'never')
const key = (n: api.Network, what: string) => ['network', n.name.toLowerCase(), what]

const recentOf = (n: api.Network) => n.status.conditions?.find(c => c.type === 'BackupRecent')

// stateOf says what the checks of a backup have found.
export function stateOf(b: api.Backup): ['failed' | 'healthy' | 'unknown', string] {
  if (b.damage) return ['failed', 'Damaged']
  if (b.noRecoveryShares) return ['failed', 'No recovery shares']
  return isVerified(b) ? ['healthy', `Up to ${b.view}.${b.seqno}`] : ['unknown', 'Not known']
}

const isVerified = (b: api.Backup) => !!b.view && !!b.verifiedAt && !b.verifiedAt.startsWith('0001')

// lossOf says what is gone if all nodes are lost now.
export function lossOf(n: api.Network, now: number): { text: string; note: string; tone?: 'failed' } {
  const last = timeOf(n.status.lastBackup?.at)
  if (!last) return { text: 'everything', note: 'There is no backup.', tone: 'failed' }
  if (n.status.lastBackup?.noRecoveryShares)
    return { text: 'everything', note: 'The last backup has no recovery shares: nobody could open it.', tone: 'failed' }
  const recent = recentOf(n)
  if (recent?.status === 'Unknown') return { text: 'not known', note: recent.message ?? '' }
  const tip = Math.max(n.status.committedSeqno ?? 0, ...(n.status.nodes ?? []).map(s => s.seqno ?? 0))
  if (!tip) return { text: 'not known', note: 'No node has reported its last entry.' }
  const behind = Math.max(0, tip - (n.status.lastBackup?.seqno ?? 0))
  return behind
    ? { text: count(behind, 'entry', 'entries'), note: `written since the last copy, ${ago(last.getTime() - now)}` }
    : { text: 'nothing', note: `The last copy has all entries. It was made ${ago(last.getTime() - now)}.` }
}

export function Backups({ n }: PageProps) {
  const now = useNow()
  const ops = useQuery({ queryKey: key(n, 'operations'), queryFn: () => api.operations(n.name) })
  const list = useQuery({
    queryKey: [...key(n, 'backups'), n.status.lastBackup?.share, recentOf(n)?.reason],
    queryFn: () => api.backups(n.name),
  })
  const [restoring, setRestoring] = useState<api.Backup>()
  const [planning, setPlanning] = useState(false)
  const all = list.data ?? []
  const rehearsal = (ops.data ?? []).find(o => o.kind === 'rehearse')
  const busy = n.operation ? 'An operation is running.' : undefined
  const waits = ['WaitForMembers', 'Wait: Keepers'].includes(n.operation?.steps?.at(-1)?.name ?? '')
  const last = n.status.lastBackup
  const loss = lossOf(n, now)
  const [unsaved, setUnsaved] = useState<unknown>()
  const save = async (b: api.Backup) => {
    setUnsaved(undefined)
    const a = document.createElement('a')
    a.href = await ticketFor(`/portal/v1/networks/${encodeURIComponent(n.name)}/backups/${encodeURIComponent(b.share)}`)
    a.download = `${b.share}.tar`
    a.click()
  }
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
            ['Store', n.backupTarget ? 'set for this network' : 'default store of the managed service'],
          ]}
        />
        {!n.backupEverySeconds && !n.backupContinuous && (
          <Notice tone="info">Nobody makes backups unless you do. Set a schedule.</Notice>
        )}
      </Panel>
      <Panel flush title="Backups">
        {list.error && <ProblemView error={list.error} retry={() => void list.refetch()} />}
        {unsaved !== undefined && <ProblemView error={unsaved} />}
        {all
          .filter(b => b.damage)
          .map(b => (
            <Notice key={b.share} tone="attention">
              {b.share} is damaged: {b.damage}
            </Notice>
          ))}
        {list.isLoading ? (
          <Loading what="the backups" />
        ) : (
          list.data && (
            <Table
              label="Backups"
              rows={all}
              id={b => b.share}
              empty={
                <EmptyState icon="backups" title="No backups" cli={backup(n).cli}>
                  The only copies of the ledger are on the disks of the nodes.
                </EmptyState>
              }
              columns={[
                { kind: 'name', name: 'Name', value: b => b.share, width: 230 },
                { kind: 'time', name: 'Created', value: b => b.at, bare: true },
                { kind: 'number', name: 'Size', value: b => b.sizeBytes, unit: 'bytes' },
                { kind: 'status', name: 'Verified', value: stateOf, extra: true },
                { kind: 'number', name: 'Up to entry', value: b => b.seqno, extra: true },
                {
                  kind: 'actions',
                  name: 'Actions',
                  width: 320,
                  cell: b => (
                    <span className="row end">
                      <Button why={n.refused?.grant} onPress={() => setRestoring(b)}>
                        Restore
                      </Button>
                      <Act
                        intent={rehearse(n, b.share)}
                        why={waits ? undefined : busy}
                        confirm={
                          <p>
                            Restores the backup to a temporary network, checks that it serves, and deletes it. The
                            running network does not change.
                          </p>
                        }
                      >
                        Rehearse
                      </Act>
                      <Button why={n.refused?.govern} onPress={() => void save(b).catch(setUnsaved)}>
                        Download
                      </Button>
                    </span>
                  ),
                },
              ]}
            />
          )
        )}
      </Panel>
      {restoring && <Restore n={n} b={restoring} busy={busy} onClose={() => setRestoring(undefined)} />}
      {planning && <Plan n={n} onClose={() => setPlanning(false)} />}
    </>
  )
}

function Restore({ n, b, busy, onClose }: { n: api.Network; b: api.Backup; busy?: string; onClose: () => void }) {
  const [where, setWhere] = useState<'new' | 'place'>('new')
  const [name, setName] = useState(`${n.name}-restored`)
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<unknown>()
  const [, go] = useLocation()
  const place = where === 'place'
  const intent = restore(place ? n : { ...n, name }, b.share, place)
  return (
    <Dialog title={`Restore ${b.share}`} open onClose={onClose}>
      <p>
        It was made <DateTime at={b.at} />
        {b.seqno ? `, and ends with entry ${number(b.seqno)}` : ''}.
      </p>
      <Choices
        label="Where"
        value={where}
        onChange={setWhere}
        options={[
          { value: 'new', name: 'New network', text: `${n.name} keeps running` },
          { value: 'place', name: 'In place', text: `replaces ${n.name}` },
        ]}
      />
      {place ? (
        <Notice tone="failed">All transactions after the backup are lost.</Notice>
      ) : (
        <Field label="Name of the new network" value={name} onChange={setName} />
      )}
      <p className="prose">
        Members then approve the recovery, unless the nodes can resume by themselves.{' '}
        {place
          ? 'Each client has to accept a loss of transactions once.'
          : 'The new network has a trust file of its own.'}
      </p>
      {place && <Field label={`Type ${n.name} to confirm`} value={typed} onChange={setTyped} />}
      <How intent={intent} />
      {error !== undefined && <ProblemView error={error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          danger={place}
          why={place ? busy : undefined}
          disabled={place ? typed !== n.name : !name}
          onPress={() => void run(intent, operation => go(`${operation}?continue`)).then(onClose, setError)}
        >
          {place ? `Restore ${n.name}` : 'Restore to a new network'}
        </Button>
      </div>
    </Dialog>
  )
}

function Plan({ n, onClose }: { n: api.Network; onClose: () => void }) {
  const [every, setEvery] = useState(String(n.backupEverySeconds / 3600 || ''))
  const [keep, setKeep] = useState(String(n.backupKeep || ''))
  const [continuous, setContinuous] = useState(n.backupContinuous)
  const [error, setError] = useState<unknown>()
  const hours = Number(every || 0)
  const intent = schedule(n, { every: hours ? `${hours}h` : '', keep: Number(keep || 0), continuous })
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
