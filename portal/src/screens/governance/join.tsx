// The dialog in which an admitted member joins: it compares the service, and signs the two messages of an activation.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { queries } from '../../api/live'
import type * as api from '../../api/portal'
import type { Pin } from '../../crypto/db'
import { activate, askState } from '../../intents'
import { useUnlock } from '../../lock/unlock'
import { memberName, useMembers } from '../../network/members'
import { acknowledge, stateDigestOf } from '../../signing/activate'
import { SignDialog } from '../../signing/dialog'
import { useAwaitsKeeper } from '../../signing/keeper_first'
import { keepAnchor, toSign } from '../../signing/message'
import { Button, Dialog, ProblemView, plain } from '../../ui/ui'
import { SetUpKeeper } from '../recovery/keeper_setup'
import { useActivationCheck } from './activation_check'

interface Props {
  n: api.Network
  pin?: Pin
  member: api.Member
  onClose: () => void
  onDone: () => void
}

const MEANING = 'By joining, you accept the network’s present rules and nodes. You can then vote.'

export function JoinDialog({ n, pin, member, onClose, onDone }: Props) {
  const key = useMembers(n.name).held.find(k => k.memberId === member.memberId)
  const check = useActivationCheck(n.name, member, key)
  const awaitsKeeper = useAwaitsKeeper(n, member)
  const unlocking = useUnlock(key)
  const [elsewhere, setElsewhere] = useState(false)
  const [digest, setDigest] = useState('')
  const { mutate, isPending, error } = useMutation({
    mutationFn: async () => {
      await unlocking.open()
      await navigator.locks.request('activation', () => acknowledge(n.name, key!, pin!.key))
    },
    onSuccess: () => {
      void keepAnchor(n.name).catch(() => undefined) // the member is active all the same
      void queries.invalidateQueries({ queryKey: ['network', n.name.toLowerCase()] })
      onDone()
    },
  })
  if (key && awaitsKeeper) return <SetUpKeeper n={n} pin={pin} own={key} onClose={onClose} />
  const title = `Join as ${plain(memberName(member, member.memberId))}`
  if (!key || elsewhere || digest)
    return (
      <SignDialog
        key={digest}
        network={n.name}
        title={`${title}: signature ${digest ? 2 : 1} of 2`}
        open
        onClose={onClose}
        only={member.memberId}
        anyStatus
        disabled={!check.passed}
        make={id =>
          digest
            ? toSign('ack', activate(n.status.appUri, id, digest))
            : toSign('state_digest', askState(n.status.appUri, id))
        }
        onDone={r => (digest ? onDone() : setDigest(stateDigestOf(r)))}
      >
        <p className="prose">{MEANING}</p>
        {!(digest && check.passed) && check.view}
      </SignDialog>
    )
  const blocked = isPending || !check.passed
  return (
    <Dialog title={title} open onClose={onClose}>
      <p className="prose">{MEANING}</p>
      {check.view}
      {error && <ProblemView error={error} />}
      {unlocking.field('Join', blocked ? undefined : () => mutate())}
      <div className="row end">
        <Button onPress={() => setElsewhere(true)}>Sign elsewhere</Button>
        <Button kind="primary" disabled={blocked} onPress={() => mutate()}>
          {isPending ? 'Joining…' : 'Join'}
        </Button>
      </div>
    </Dialog>
  )
}
