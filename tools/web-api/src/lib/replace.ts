// replace sets methods as the language has them: not enumerable.
export function replace(holder: object, methods: Record<string, unknown>): void {
  for (const [name, value] of Object.entries(methods)) {
    Object.defineProperty(holder, name, { value, writable: true, configurable: true })
  }
}
