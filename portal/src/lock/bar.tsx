// What every page has of the lock: the bar that locks keys, and the dialog of askToUnlock.
import { Suspense, lazy, useSyncExternalStore } from 'react'
import { lockNow, onLockChange, openPrompt, unlockedUntil } from '../crypto/unlocked'
import { Button, dateTime } from '../ui/ui'

const UnlockDialog = lazy(async () => ({ default: (await import('./unlock')).UnlockDialog }))

export function KeyBar() {
  const until = useSyncExternalStore(onLockChange, unlockedUntil)
  const prompt = useSyncExternalStore(onLockChange, openPrompt)
  return (
    <>
      {until > 0 && (
        <section className="bar plain" aria-label="Lock">
          A key is unlocked until {dateTime(until, 'time')}.{' '}
          <Button kind="link" onPress={lockNow}>
            Lock now
          </Button>
        </section>
      )}
      <Suspense>{prompt && <UnlockDialog key={prompt.key.memberId} prompt={prompt} />}</Suspense>
    </>
  )
}
