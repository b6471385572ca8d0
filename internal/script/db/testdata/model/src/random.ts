let state = 1

export function seedWith(seed: number): void {
  state = seed * 7919
}

export function below(n: number): number {
  state = (state * 48271) % 2147483647
  return state % n
}

export const oneOf = <T>(choices: readonly T[]): T => choices[below(choices.length)]
export const sometimes = <T>(value: T): T | undefined => (below(3) === 0 ? value : undefined)
