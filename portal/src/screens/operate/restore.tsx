// The dialogs that restore a backup, with all that the restore undoes.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../../api/portal'
import { Problem } from '../../api/http'
import { networkOf, restore } from '../../intents'
import { How, run } from '../../network/act'
import { Button, Check, Choices, DateTime, Dialog, Field, Notice, ProblemView, number, plain } from '../../ui/ui'

// useUndoing returns what a restore does to retention, and whether the person has still to accept that.
function useUndoing(b: api.Backup) {
  const [accepted, setAccepted] = useState(false)
  const warning = b.restoreWarning && (
    <Notice tone="attention">
      <p>{plain(b.restoreWarning)}</p>
      <Check value={accepted} onChange={setAccepted}>
        Restore it all the same
      </Check>
    </Notice>
  )
  return { warning, waits: !!warning && !accepted }
}

const Extent = ({ b }: { b: api.Backup }) => (
  <p>
    The backup was last written <DateTime at={b.at} />
    {b.seqno ? `, and ends with transaction ${number(b.seqno)}` : ''}.
  </p>
)

interface Props {
  n: api.Network
  b: api.Backup
  busy?: string
  onClose: () => void
}

export function RestoreDialog({ n, b, busy, onClose }: Props) {
  const [where, setWhere] = useState<'new' | 'place'>('new')
  const [name, setName] = useState(`${n.name}-restored`)
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<unknown>()
  const undoing = useUndoing(b)
  const [, go] = useLocation()
  const place = where === 'place'
  const intent = restore(place ? n : { ...n, name }, b, place)
  return (
    <Dialog title={`Restore ${b.share}`} open onClose={onClose}>
      <Extent b={b} />
      {undoing.warning}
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
          disabled={undoing.waits || (place ? typed !== n.name : !name)}
          onPress={() => void run(intent, operation => go(`${operation}?continue`)).then(onClose, setError)}
        >
          {place ? `Restore ${n.name}` : 'Restore to a new network'}
        </Button>
      </div>
    </Dialog>
  )
}

// UndeleteDialog restores a deleted network under its name, by which browsers know its key.
export function UndeleteDialog({ b, onClose }: Pick<Props, 'b' | 'onClose'>) {
  const undoing = useUndoing(b)
  const [, go] = useLocation()
  const n = networkOf(b)
  const intent = restore(n, b, false)
  const sent = useMutation({
    networkMode: 'always', // never sent later by itself
    mutationFn: async () => {
      await makeGroupAgain(n)
      await run(intent, operation => go(`${operation}?continue`))
    },
  })
  return (
    <Dialog title={`Restore ${b.share}`} open onClose={onClose}>
      <Extent b={b} />
      {undoing.warning}
      <p className="prose">
        The network comes back with a new key. Members then approve the recovery, unless the nodes can resume by
        themselves.
      </p>
      <How intent={intent} />
      {sent.error && <ProblemView error={sent.error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button kind="primary" disabled={undoing.waits || sent.isPending} onPress={() => sent.mutate()}>
          Restore {n.name}
        </Button>
      </div>
    </Dialog>
  )
}

// makeGroupAgain is for a network that was deleted with its resource group. Any other failure shows in the restore.
async function makeGroupAgain(n: { subscription: string; group: string }) {
  const path = `/subscriptions/${encodeURIComponent(n.subscription)}/resourceGroups/${encodeURIComponent(n.group)}`
  const failure = await api.arm('GET', path).catch(e => e)
  if (failure instanceof Problem && failure.status === 404) await api.arm('PUT', path, { location: 'local' })
}
