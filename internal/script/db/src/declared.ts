// The tables and jobs that modules have declared. routes.ts reads them when all modules have loaded.

/** The bound matters in a reused interpreter, where handlers may declare tables for ever. */
const DECLARED_MAX = 500

export class Declared<T> {
  private readonly items: T[] = []

  add(item: T): void {
    if (this.items.length <= DECLARED_MAX) this.items.push(item)
  }

  all(): T[] {
    if (this.items.length > DECLARED_MAX) {
      throw new RangeError(`Modules declare more than ${DECLARED_MAX} tables or jobs. Use fewer, with longer keys.`)
    }
    return this.items
  }
}
