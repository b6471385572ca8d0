// The dialogs in which a member submits a recovery share as a step of its own.
import { useEffect, useState } from 'react'
import type * as api from '../../api/portal'
import type { Reply } from '../../api/http'
import type { Held } from '../../crypto/keys'
import { submitShare } from '../../intents'
import { UnlockForm, useLocked } from '../../lock/unlock'
import { saveAccepted } from '../../trust/accepted'
import { allowSuccession } from '../../trust/sign'
import { afterReview, encrypt, type Expected, type Ready } from '../../trust/share'
import { Button, Dialog, Loading, ProblemView } from '../../ui/ui'
import { Notices } from './doubts'
import { CheckRecovery, ShareExposure, SharedKey, StatementDetails, UncomparedPin } from './share_check'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'

export function SubmitShare({
  n,
  by,
  threshold,
  onClose,
  onDone,
}: {
  n: api.Network
  by: Held
  threshold?: number
  onClose: () => void
  onDone: (r: Reply<unknown>) => void
}) {
  const [ready, setReady] = useState<Ready>()
  const [error, setError] = useState<unknown>()
  const locked = useLocked(by)
  useEffect(() => {
    if (locked) return setReady(undefined)
    let live = true
    setError(undefined)
    encrypt(n.name, by).then(
      r => live && setReady(r),
      e => live && setError(e),
    )
    return () => {
      live = false
    }
  }, [n.name, by.memberId, locked])
  const title = `Submit the share of ${by.label}`
  if (!ready) {
    return (
      <Dialog title={title} open onClose={onClose}>
        {locked ? (
          <>
            <p className="prose">Unlock your key to decrypt the share. Nothing is sent yet.</p>
            <UnlockForm held={by} autoFocus />
          </>
        ) : error === undefined ? (
          <Loading what="the key of the nodes" />
        ) : (
          <ProblemView error={error} />
        )}
        <div className="row end">
          <Button onPress={onClose}>Cancel</Button>
        </div>
      </Dialog>
    )
  }
  const { share, pin, expected, others } = ready
  if ('verdict' in share) {
    const check = async (expected: Expected) => setReady(await encrypt(n.name, by, expected))
    return <CheckRecovery pin={pin} withheld={share} check={check} onClose={onClose} />
  }
  const { checked } = share
  const said = afterReview(expected.known.key, expected.policy, expected.consent)
  const remember = async () => {
    await saveAccepted(pin.key, by.memberId, share.accepted)
    await allowSuccession(n.name, pin.key, by.memberId, said)
  }
  return (
    <SignDialog
      network={n.name}
      title={title}
      open
      only={by.memberId}
      onClose={onClose}
      onDone={r => void remember().finally(() => onDone(r))}
      make={id => toSign('recovery_share', submitShare(n.status.appUri, id, share.sealed))}
    >
      <ShareExposure checked={checked} threshold={threshold} />
      <Notices list={share.notices} />
      <StatementDetails checked={checked} />
      {!checked.hardware && <SharedKey others={others} />}
      {pin.before && (
        <p className="small muted">Once the service is open, this browser also signs that clients shall follow it.</p>
      )}
      <UncomparedPin pin={pin} />
    </SignDialog>
  )
}
