import { useState } from 'react'
import { previewDraft } from '../../api/governance'
import type { Reply } from '../../api/http'
import { acceptedAt, type Accepted, type Invitation } from '../../api/people'
import type * as api from '../../api/portal'
import * as db from '../../crypto/db'
import { propose } from '../../intents'
import { isLedger } from '../../network/kind'
import { readService } from '../../network/replacement'
import { placeAsUser, readerAsMember } from '../../network/user_keys'
import { isVoter } from '../../operator'
import { faultOfKeys, recognise, replaceKeys, replacementTitle } from '../../replacement'
import { readKeys } from '../../review'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { useDerived } from '../../ui/derived'
import { Button, Check, Dialog, Loading, Notice, ProblemView } from '../../ui/ui'

const CORRECTING_VOTERS = 3 // so many still have a majority if one key is useless

// prepare takes nothing from the invitation but the keys, which the check code covers.
async function prepare(network: string, oldId: string, i: Invitation, ledger: boolean) {
  const service = await readService(network, true)
  const old = service.members.find(m => m.memberId === oldId)
  if (!old) throw new Error('The old key is no longer a member. Withdraw this invitation.')
  const keysOf = (k: { certificate?: string; encryptionKey?: string }) =>
    readKeys(k.certificate ?? '', old.publicEncryptionKey ? k.encryptionKey : undefined)
  const keys = await keysOf(i)
  const fault = await faultOfKeys(old, keys, service)
  if (fault) throw new Error(`${fault} Withdraw this invitation, and send a new link.`)
  const readLedger = ledger ? readerAsMember(network, service.members) : undefined
  const place = await placeAsUser(service.read, old, keys.certificate, readLedger)
  const actions = [...replaceKeys(old, keys), ...place.actions]
  const found = await recognise(actions, service)
  if (!found) throw new Error('A replacement cannot keep the name and data of this member. Add and remove it instead.')
  const tried = service.enforced ? undefined : await previewDraft(network, actions)
  if (tried && 'refused' in tried)
    throw new Error(`${tried.refused} If too few shares would be left, lower the recovery threshold first.`)
  // The server could offer another key that this browser still has, such as a stolen one that was replaced earlier.
  const accepted = await db.draft<Accepted>(acceptedAt(network))
  const here = accepted?.replaces === oldId && (await db.keys()).find(k => k.memberId === accepted.memberId)
  const isHere = !!here && (await keysOf(here)).checkCode === keys.checkCode
  return { service, actions, found, isHere, lacking: place.lacking }
}

interface Props {
  n: api.Network
  oldId: string
  invitation: Invitation
  onClose: () => void
  onDone: (r: Reply<unknown>) => void
}

// ProposeReplacement proposes keys that came through the managed service: somebody has to compare their check
// code first.
export function ProposeReplacement({ n, oldId, invitation, onClose, onDone }: Props) {
  const [compared, setCompared] = useState(false)
  // The first keys stay. Else the server could exchange them between the comparison and the signature.
  const [first] = useState(invitation)
  const [tries, setTries] = useState(0)
  const ledger = isLedger(n)
  const { value, error } = useDerived(() => prepare(n.name, oldId, first, ledger), [n.name, oldId, first, tries])
  if (!value)
    return (
      <Dialog title="Replace a key" open onClose={onClose}>
        {error ? <ProblemView error={error} retry={() => setTries(tries + 1)} /> : <Loading what="the new key" />}
        <div className="row end">
          <Button onPress={onClose}>Close</Button>
        </div>
      </Dialog>
    )
  const { service, actions, found, isHere, lacking } = value
  return (
    <SignDialog
      network={n.name}
      title={replacementTitle(found)}
      open
      disabled={!compared}
      onClose={onClose}
      onDone={onDone}
      make={() => toSign('proposal', propose(n.status.appUri, actions))}
      confirm={
        <Check value={compared} onChange={setCompared}>
          {isHere
            ? `This key shall vote as ${found.name}`
            : `The check code is the same, and ${found.name} holds this key`}
        </Check>
      }
    >
      <p className="prose">
        {isHere
          ? 'The new key with this check code is in this browser. Read the code to the other members.'
          : `Call ${found.name}. If their check code differs, withdraw the invitation.`}
      </p>
      {!isHere && service.members.filter(isVoter).length < CORRECTING_VOTERS && (
        <Notice tone="attention">
          Every vote needs this member. If nobody holds the new key, no proposal can ever pass again. Have them sign in
          with it first.
        </Notice>
      )}
      {lacking.length > 0 && (
        <Notice tone="info">The new key does not take the old key’s whole place as a user. {lacking.join(' ')}</Notice>
      )}
      {!service.enforced && (
        <Notice tone="attention">
          This constitution does not know replacements. The new key has no vote and no share until it has joined.
          Proposals on which the old key has voted stay open, and the new key can vote on them again.
        </Notice>
      )}
    </SignDialog>
  )
}
