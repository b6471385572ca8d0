// The dialogs that change a key's lock, and save its file.
import { useState } from 'react'
import { Link } from 'wouter'
import { hex } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import type { PasskeyCopy } from '../crypto/lock'
import { whyNoPasskeys } from '../crypto/passkey'
import { FormDialog } from '../ui/form'
import { Button, Dialog, Field, Icon, Name, Notice, dateTime, download, plain } from '../ui/ui'
import { addPasskey, changePassphrase, removePasskey, saveKeyFile, type Proof } from './keyring'
import { NewPassphrase, notChosen, passphraseMissing } from './new_passphrase'
import { LockOldKey } from './offer'

interface Props {
  held: Held
  onClose: () => void
}

export function ManageKey({ held, onClose }: Props) {
  const [task, setTask] = useState<'passphrase' | 'passkey' | 'file' | PasskeyCopy>()
  const [changed, setChanged] = useState(false)
  const props = { held, onClose: () => setTask(undefined) }
  if (task === 'passphrase') return <ChangePassphrase {...props} onChanged={() => setChanged(true)} />
  if (task === 'passkey') return <AddPasskey {...props} />
  if (task === 'file') return <SaveKeyFile {...props} />
  if (task) return <RemovePasskey {...props} passkey={task} />
  const passkeys = held.lock?.passkeys ?? []
  return (
    <Dialog title={`The key of ${plain(held.label)}`} open onClose={onClose}>
      {changed && (
        <Notice tone="healthy">The passphrase is changed. Save a new key file, and delete the old ones.</Notice>
      )}
      <div className="row">
        {held.lock && <Button onPress={() => setTask('passphrase')}>Change passphrase</Button>}
        <Button onPress={() => setTask('file')}>{held.lock ? 'Save key file' : 'Lock this key'}</Button>
        <Button onPress={() => download(`${held.label}_public.pem`, held.certificate + (held.encryptionKey ?? ''))}>
          Public files
        </Button>
      </div>
      {held.lock && (
        <>
          <h3>Passkeys</h3>
          <p className="prose">A passkey unlocks the key by fingerprint, face or PIN. The passphrase keeps working.</p>
          {passkeys.length > 0 && (
            <ul className="steps">
              {passkeys.map(p => (
                <li key={hex(p.id)}>
                  <Icon name="keys" />
                  <div className="body">
                    <b>
                      <Name>{p.name}</Name>
                    </b>
                    <div className="small muted">Added {dateTime(p.addedAt)}</div>
                  </div>
                  <Button onPress={() => setTask(p)}>
                    Remove
                    <span className="sr">
                      {' '}
                      <Name>{p.name}</Name>
                    </span>
                  </Button>
                </li>
              ))}
            </ul>
          )}
          {whyNoPasskeys() ? (
            <NoPasskeys />
          ) : (
            <div className="row">
              <Button onPress={() => setTask('passkey')}>Add a passkey</Button>
            </div>
          )}
        </>
      )}
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}

function NoPasskeys() {
  const named = new URL('/portal/keys', location.origin)
  named.hostname = 'localhost'
  return (
    <Notice tone="info">
      <p>{whyNoPasskeys()} Your passphrase locks the key.</p>
      <p>
        {['127.0.0.1', '[::1]'].includes(location.hostname) && (
          <>
            For a passkey, open the portal at <a href={named.href}>{named.host}</a>, and import your key file there.{' '}
          </>
        )}
        <Link href="/docs/govern/keys#add-a-passkey">What passkeys need</Link>
      </p>
    </Notice>
  )
}

// useProof asks for the present passphrase. If there are passkeys, one of them can take its place.
function useProof(passkeys: PasskeyCopy[] = []) {
  const [passphrase, setPassphrase] = useState('')
  const proof: Proof = passphrase ? { passphrase } : 'passkey'
  const hint = passkeys.length ? 'Leave it empty to use a passkey that you have added' : undefined
  const field = (
    <Field
      label="Current passphrase"
      kind="password"
      autoFocus
      value={passphrase}
      onChange={setPassphrase}
      hint={hint}
    />
  )
  return { passphrase, proof, field, missing: !passphrase && !passkeys.length }
}

function ChangePassphrase({ held, onClose, onChanged }: Props & { onChanged: () => void }) {
  const { proof, field, missing } = useProof(held.lock?.passkeys)
  const [chosen, setChosen] = useState(notChosen)
  return (
    <FormDialog
      title={`Change the passphrase of ${plain(held.label)}`}
      action="Change passphrase"
      incomplete={missing || !!passphraseMissing(chosen)}
      send={() => changePassphrase(held, proof, chosen.passphrase).then(onChanged)}
      onClose={onClose}
    >
      <p className="prose">
        This changes the lock in this browser. Key files and other browsers keep their passphrase.
      </p>
      {field}
      <NewPassphrase label="New passphrase" value={chosen} onChange={setChosen} />
    </FormDialog>
  )
}

function AddPasskey({ held, onClose }: Props) {
  const { proof, field, missing } = useProof(held.lock?.passkeys)
  const [name, setName] = useState(`Passkey ${(held.lock?.passkeys.length ?? 0) + 1}`)
  return (
    <FormDialog
      title={`Add a passkey for ${plain(held.label)}`}
      action="Add passkey"
      incomplete={missing || !name.trim()}
      send={() => addPasskey(held, proof, name.trim())}
      onClose={onClose}
    >
      <p className="prose">
        The browser asks twice: to create the passkey, and to use it. A passkey is no copy of the key, so keep your key
        file.
      </p>
      {field}
      <Field label="Name of the passkey" value={name} onChange={setName} />
    </FormDialog>
  )
}

function RemovePasskey({ held, passkey, onClose }: Props & { passkey: PasskeyCopy }) {
  const { passphrase, field, missing } = useProof()
  return (
    <FormDialog
      title={`Remove ${plain(passkey.name)}?`}
      action="Remove passkey"
      incomplete={missing}
      send={() => removePasskey(held, passphrase, passkey)}
      onClose={onClose}
    >
      <p className="prose">It then no longer unlocks the key in this browser. Delete it on its device too.</p>
      {field}
    </FormDialog>
  )
}

export function SaveKeyFile({ held, onClose }: Props) {
  const { passphrase, field, missing } = useProof()
  if (!held.lock) return <LockOldKey held={held} onClose={onClose} />
  return (
    <FormDialog
      title={`Save the key file of ${plain(held.label)}`}
      action="Save key file"
      incomplete={missing}
      send={() => saveKeyFile(held, passphrase)}
      onClose={onClose}
    >
      <p className="prose">
        The file is encrypted with your passphrase. Keep it somewhere other than on this computer.
      </p>
      {field}
    </FormDialog>
  )
}
