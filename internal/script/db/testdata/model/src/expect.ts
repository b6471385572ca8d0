import type { Untyped } from './code'

export function check(holds: unknown, otherwise: string): asserts holds {
  if (!holds) throw new Error(otherwise)
}

export function same(what: string, got: unknown, want: unknown): void {
  check(
    JSON.stringify(got) === JSON.stringify(want),
    `${what}: got ${JSON.stringify(got)}, want ${JSON.stringify(want)}`,
  )
}

export interface Outcome {
  /** The name of the error, or "ok". */
  name: string
  value?: Untyped
  message?: string
}

export function attempt(call: () => unknown): Outcome {
  try {
    return { name: 'ok', value: call() }
  } catch (error) {
    const { name, message } = error as Error
    return { name, message }
  }
}

export function expectOutcome(what: string, { name, message = '' }: Outcome, allowed: string[]): void {
  check(allowed.includes(name), `${what}: got ${name} ${message}, want one of [${allowed}]`)
}
