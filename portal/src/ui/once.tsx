// One cause can make every read of a page fail. It gets one warning.
import { createContext, useContext, useEffect, useId, useState, useSyncExternalStore, type ReactNode } from 'react'

// Warnings has the components that show a text, in the order in which they have appeared.
export class Warnings {
  private shown: { id: string; text: string }[] = []
  private listeners = new Set<() => void>()

  subscribe = (listener: () => void) => {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  // add returns the function that removes the entry.
  add(id: string, text: string) {
    this.set([...this.shown, { id, text }])
    return () => this.set(this.shown.filter(entry => entry.id !== id))
  }

  isRepeat(id: string, text: string) {
    const first = this.shown.find(entry => entry.text === text)
    return !!first && first.id !== id
  }

  private set(shown: typeof this.shown) {
    this.shown = shown
    for (const listener of this.listeners) listener()
  }
}

const Screen = createContext(new Warnings())

// OwnScreen is for a dialog, which covers the warnings of its page.
export function OwnScreen({ children }: { children: ReactNode }) {
  const [warnings] = useState(() => new Warnings())
  return <Screen value={warnings}>{children}</Screen>
}

// useIsRepeat reports whether another component of the screen already warns with this text.
export function useIsRepeat(text: string): boolean {
  const warnings = useContext(Screen)
  const id = useId()
  useEffect(() => warnings.add(id, text), [warnings, id, text])
  const isRepeat = () => warnings.isRepeat(id, text)
  return useSyncExternalStore(warnings.subscribe, isRepeat, isRepeat)
}
