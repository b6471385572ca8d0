// The forms that unlock a key. Tests find them by the attribute data-unlock.
import { useRef, useState, useSyncExternalStore, type ReactNode, type SyntheticEvent } from 'react'
import type { Held } from '../crypto/keys'
import { UNLOCKED_MINUTES, askToUnlock, isLocked, lockIdOf, onLockChange, type Prompt } from '../crypto/unlocked'
import { useBrowserKeys } from '../network/members'
import { Button, Dialog, Field, Name, Notice, plain } from '../ui/ui'
import { unlock, type Proof } from './keyring'

export function useLocked(key?: Held): boolean {
  const read = () => !!key && isLocked(key)
  return useSyncExternalStore(onLockChange, read, read)
}

function useHasPasskey(key?: Held): boolean {
  const keys = useBrowserKeys()
  return !!key && keys.some(k => k.memberId === lockIdOf(key) && k.lock?.passkeys.length)
}

// React passes a dialog's events on to a form around it, which must not be submitted too.
const submitting = (act: () => void) => (e: SyntheticEvent) => {
  e.preventDefault()
  e.stopPropagation()
  act()
}

const STAYS = `The key stays unlocked in this tab for ${UNLOCKED_MINUTES} minutes.`

export function UnlockForm({ held, autoFocus, onDone }: { held: Held; autoFocus?: boolean; onDone?: () => void }) {
  const [passphrase, setPassphrase] = useState('')
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState('')
  const hasPasskey = useHasPasskey(held)
  const open = (proof: Proof) => {
    setBusy(true)
    setError('')
    void unlock(held, proof)
      .then(onDone, (e: Error) => setError(e.message))
      .finally(() => setBusy(false))
  }
  return (
    <form className="stack" data-unlock="alone" onSubmit={submitting(() => open({ passphrase }))}>
      <Field
        label="Passphrase"
        kind="password"
        autoFocus={autoFocus}
        value={passphrase}
        onChange={setPassphrase}
        hint={STAYS}
      />
      {error && (
        <p className="error" role="alert">
          {error}
        </p>
      )}
      <div className="row">
        <Button kind="primary" type="submit" disabled={busy || !passphrase}>
          Unlock
        </Button>
        {hasPasskey && (
          <Button disabled={busy} onPress={() => open('passkey')}>
            Use a passkey
          </Button>
        )}
        <a className="small" href="/portal/docs/govern/keys#if-something-is-lost" target="_blank" rel="noopener">
          Forgot the passphrase?
        </a>
      </div>
    </form>
  )
}

export const UnlockDialog = ({ prompt }: { prompt: Prompt }) => (
  <Dialog title={`Unlock the key of ${plain(prompt.key.label)}`} open onClose={prompt.close}>
    <UnlockForm held={prompt.key} autoFocus onDone={prompt.close} />
  </Dialog>
)

// WaitsForKey shows, while a key is locked, which work in the background cannot go on.
export function WaitsForKey({ held, children }: { held: Held; children: ReactNode }) {
  const locked = useLocked(held)
  if (!locked) return null
  return (
    <Notice tone="info">
      <p>
        <b>
          The key of <Name>{held.label}</Name> is locked.
        </b>{' '}
        {children}
      </p>
      <UnlockForm key={held.memberId} held={held} />
    </Notice>
  )
}

// useUnlock spares the most frequent actions a second dialog. Put field between the action's errors and its button,
// and begin the action with open.
export function useUnlock(key?: Held) {
  const [passphrase, setPassphrase] = useState('')
  const locked = useLocked(key)
  const hasPasskey = useHasPasskey(key)
  const form = useRef<HTMLFormElement>(null)
  const open = async (): Promise<void> => {
    setPassphrase('') // else it would still be there when the key locks again
    if (!key || !isLocked(key)) return
    form.current?.scrollIntoView({ block: 'center' }) // in a long dialog, a failure would be out of sight
    if (passphrase) return unlock(key, { passphrase })
    return hasPasskey ? unlock(key, 'passkey') : askToUnlock(key)
  }
  // onEnter is missing while the button is disabled.
  const field = (button: string, onEnter?: () => void): ReactNode =>
    locked && (
      <form ref={form} data-unlock="with action" onSubmit={submitting(() => onEnter?.())}>
        <Field
          label={`Passphrase of ${plain(key!.label)}`}
          kind="password"
          value={passphrase}
          onChange={setPassphrase}
          hint={`${hasPasskey ? 'Leave it empty to use your passkey.' : `Enter chooses “${button}”.`} ${STAYS}`}
        />
      </form>
    )
  return { open, field }
}
