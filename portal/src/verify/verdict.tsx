// What all verdicts have in common: their marker, and that they belong to one input.
import { useEffect, useState, type ReactNode } from 'react'
import { FileChanged } from './chosen_file'

// A result is only consistent if no check has failed, but nothing that the user trusts has signed it.
export type VerdictKind = 'verified' | 'consistent' | 'refused'

// VerdictBox holds a verdict and what it is about. Tests find verdicts by the attribute. Without a kind, there is none yet.
// The key is for a translator that still works on the last verdict, as in Status.
export function VerdictBox({ kind, children }: { kind?: VerdictKind; children: ReactNode }) {
  return (
    <div key={kind} className="stack" data-verdict={kind}>
      {children}
    </div>
  )
}

interface Run<T> {
  inputs: unknown[]
  busy?: boolean
  value?: T
  problem?: string
}

// useVerification runs a verification on demand. It returns a result only while the inputs are those that it began
// with: a user can change a field, or open another entry, both after the verification and during it.
// clearFiles empties the page's file inputs.
export function useVerification<T>(verify: () => Promise<T>, inputs: unknown[], clearFiles?: () => void) {
  const [run, setRun] = useState<Run<T>>()
  const present = run?.inputs.every((input, i) => Object.is(input, inputs[i])) ? run : undefined
  useEffect(() => {
    if (run && !present) setRun(now => (now === run ? undefined : now))
  }, [run, present])
  const start = async () => {
    const begun = { inputs, busy: true }
    setRun(begun)
    const end = (ended: Run<T>) => setRun(now => (now === begun ? ended : now))
    try {
      end({ inputs, value: await verify() })
    } catch (e) {
      // The request to choose a file again has to outlast the clearing of that file.
      const changed = e instanceof FileChanged
      end({ inputs: changed ? [] : inputs, problem: e instanceof Error ? e.message : String(e) })
      if (changed) clearFiles?.()
    }
  }
  return { start, busy: !!present?.busy, value: present?.value, problem: present?.problem }
}

// optional returns the value of a field that may be left empty. Spaces alone are more likely a failed paste than the
// wish to skip a check.
export function optional(label: string, typed: string): string | undefined {
  if (typed && !typed.trim()) throw new Error(`${label} has only spaces. Enter a value, or clear the field.`)
  return typed.trim() || undefined
}
