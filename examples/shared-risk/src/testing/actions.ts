// The constitution's files expect this global. Import this module before them.
interface Action {
  check(args: unknown): void
  run(args: unknown): void
}

export const actions = new Map<string, Action>()
Object.assign(globalThis, { actions })
