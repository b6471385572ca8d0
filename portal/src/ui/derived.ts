import { useEffect, useState } from 'react'

export interface Derived<T> {
  value?: T // of the present inputs; undefined until it is computed
  last?: T // of these or earlier inputs
  error?: unknown
}

// useDerived computes a value from inputs. Unlike a query, it never returns the value of other inputs:
// use it for all that is signed, or shown as verified.
export function useDerived<T>(compute: (signal: AbortSignal) => Promise<T>, inputs: unknown[]): Derived<T> {
  const [done, setDone] = useState<{ inputs: unknown[]; value?: T; error?: unknown }>()
  useEffect(() => {
    const stop = new AbortController()
    compute(stop.signal).then(
      value => !stop.signal.aborted && setDone({ inputs, value }),
      error => !stop.signal.aborted && setDone({ inputs, error }),
    )
    return () => stop.abort()
  }, inputs)
  const present = done?.inputs.every((input, i) => Object.is(input, inputs[i])) ? done : undefined
  return { value: present?.value, last: done?.value, error: present?.error }
}
