// Deleting backups: one by hand, or all that keep an erasure from ending.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import type * as api from '../../api/portal'
import { networkOf, removeBackup } from '../../intents'
import { run } from '../../network/act'
import { Button, Dialog, Field, Name, Notice, ProblemView, count, plain } from '../../ui/ui'
import { canRestore } from './deletion'

// leavesNone reports whether a deletion takes the last backup that can be restored.
export const leavesNone = (going: api.Backup[], all: api.Backup[]) =>
  going.some(canRestore) &&
  !all.some(b => canRestore(b) && !going.includes(b) && (!b.networkDeleted || going.every(g => g.networkDeleted)))

export function BackupLoss({ going, all }: { going: api.Backup[]; all: api.Backup[] }) {
  return (
    <>
      {leavesNone(going, all) && (
        <Notice tone="failed">
          <p>
            {' '}
            <b>No other backup can be restored.</b> Without the disks of its nodes, the network is then lost for good.
          </p>
        </Notice>
      )}
      <p>
        Deletes{' '}
        <b>
          <Name>{going.map(b => b.share).join(', ')}</Name>
        </b>{' '}
        for good. The other backups keep all their files.
      </p>
    </>
  )
}

// Erasure says how far retention has got, and offers to delete the backups that hold it up.
export function Erasure({ n, backups }: { n: api.Network; backups: api.Backup[] }) {
  const [asking, setAsking] = useState<api.Backup[]>() // kept: the list changes, but not what the person has read
  const state = n.status.conditions?.find(c => c.type === 'HistoryErased')
  if (!state) return null
  const holders = state.reason === 'InBackup' ? backups.filter(b => b.blocksErasure) : []
  const why = leavesNone(holders, backups) ? 'Back up first: no other backup would be left.' : undefined
  const finish = holders.length > 0 && (
    <Button danger why={n.refused?.delete ?? why} onPress={() => setAsking(holders)}>
      Finish the erasure
    </Button>
  )
  return (
    <>
      <Notice tone="info" actions={finish}>
        <p>
          {' '}
          <b>Retention:</b> {plain(state.message ?? '')}
        </p>
      </Notice>
      {asking && <Finish n={n} going={asking} onClose={() => setAsking(undefined)} />}
    </>
  )
}

function Finish({ n, going, onClose }: { n: api.Network; going: api.Backup[]; onClose: () => void }) {
  const [typed, setTyped] = useState('')
  const [left, setLeft] = useState(going) // a second attempt goes on after the last deletion
  const deletion = useMutation({
    networkMode: 'always', // never sent later by itself
    mutationFn: async () => {
      for (const b of left) {
        await run(removeBackup(networkOf(b), b), () => {})
        setLeft(rest => rest.filter(other => other !== b))
      }
    },
    onSuccess: onClose,
  })
  return (
    <Dialog title="Finish the erasure" open onClose={onClose}>
      <p className="prose">
        These backups have data that retention has deleted from the nodes. Once they are deleted, nobody can restore the
        states that they have.
      </p>
      <ul>
        {left.map(b => (
          <li key={`${b.target} ${b.share}`}>
            <Name>{b.share}</Name>
          </li>
        ))}
      </ul>
      <Field label={`Type ${n.name} to confirm`} value={typed} onChange={setTyped} autoFocus />
      {deletion.error && <ProblemView error={deletion.error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          danger
          disabled={typed !== n.name || deletion.isPending}
          onPress={() => deletion.mutate()}
        >
          {deletion.isPending ? 'Deleting…' : `Delete ${count(left.length, 'backup')}`}
        </Button>
      </div>
    </Dialog>
  )
}
