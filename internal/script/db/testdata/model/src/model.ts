// A table as a Map. It knows the deployed code and the accepted writes, and never calls synod:db.
import {
  type Code,
  hasFunctions,
  hasUpgradesFrom,
  isFunction,
  isValid,
  keys,
  type Row,
  type Selector,
  textKey,
  type Untyped,
  upgradeFrom,
  usesFunction,
  usesRank,
  type View,
  withDefault,
} from './code'
import { compare, type Entry, type Parts } from './lists'

export interface Stored {
  version: number
  row: Row
}

/** A row, as the deployed code sees it. */
export interface Item {
  key: Parts
  /** What was written, and then each rewrite by the job. */
  forms: Stored[]
  /** Undefined if the code cannot read it. */
  row?: Row
  /** Whether the job must refuse it, for another reason than a duplicate. */
  broken: boolean
  /** Its distinct tuples in each index and sum for which they can be computed. */
  tuples: Record<string, Parts[] | undefined>
}

export const text = JSON.stringify
export const storedOf = (item: Item): Stored => item.forms.at(-1)!

const fieldOf = (row: Row, path: string) => path.split('.').reduce((value: Untyped, name) => value?.[name], row)

function select(selector: Selector, row: Row): Parts | undefined {
  if (Array.isArray(selector)) {
    const parts = selector.map(path => fieldOf(row, path))
    return parts.some(part => part === undefined || part === null) ? undefined : parts
  }
  const selected = selector(row)
  return selected === undefined ? undefined : ([selected].flat() as Parts)
}

const amountOf = ({ of }: View, row: Row): number => (typeof of === 'string' ? fieldOf(row, of) : of!(row))

export class Model {
  readonly items = new Map<string, Item>()
  /** Of all rows that were ever stored. */
  highestVersion = 0
  code!: Code
  views: Record<string, View> = {}
  /** The code that was deployed when the job last ended, and all since. */
  recent: Code[] = []
  /** The keys of the rows that have failed under any of that code. */
  readonly failed = new Set<string>()
  /** Whether any of that code has been unable to confirm a row's key. */
  private keyInDoubt = false
  /** The versions whose code has written or run a step while it had a default. */
  private readonly hadDefault = new Set<number>()

  deploy(code: Code): void {
    this.code = code
    this.recent.push(code)
    this.views = Object.fromEntries(Object.entries(code.views).map(([id, variant]) => [id, variant(code.constant)]))
    for (const { key, forms } of this.items.values()) this.set(this.itemOf(key, forms))
    for (const [key, item] of this.items) {
      if (this.fails(item)) this.failed.add(key)
      this.keyInDoubt ||= !item.row || !this.keepsKey(item.key, item.row)
    }
  }

  noteDefault(): void {
    if (this.code.hasDefault) this.hadDefault.add(this.code.version)
  }

  filled(row: Row): Row {
    return this.code.hasDefault ? withDefault(row, this.code.version) : row
  }

  endJob(): void {
    this.recent = [this.code]
    this.failed.clear()
    this.keyInDoubt = false
  }

  set(item: Item): void {
    this.items.set(text(item.key), item)
    this.highestVersion = Math.max(this.highestVersion, storedOf(item).version)
  }

  all(): Item[] {
    return [...this.items.values()]
  }

  /** The key under which the first code would store a row. */
  homeOf(row: Row): Parts {
    return this.code.key === textKey ? [textKey(row)] : [row.shop, row.id]
  }

  keepsKey(key: Parts, row: Row): boolean {
    return compare(select(this.code.key, row)!, key) === 0
  }

  itemOf(key: Parts, forms: Stored[]): Item {
    const stored = forms.at(-1)!
    const row = this.read(key, stored)
    const tuples = row ? this.tuplesOf(row) : {}
    const fitsViews = Object.keys(this.views).every(id => tuples[id])
    const broken = !row || !fitsViews || !isValid(this.code, row) || !this.keepsKey(key, row)
    return { key, forms, row, broken, tuples }
  }

  /** Only with a key of fields does a read ask the schema. */
  private read(key: Parts, stored: Stored): Row | undefined {
    const row = this.convert(key, stored)
    return row && !isFunction(this.code.key) && !isValid(this.code, row) ? undefined : row
  }

  convert(key: Parts, stored: Stored): Row | undefined {
    if (stored.version === this.code.version) return this.filled(stored.row)
    const row = this.upgrade(stored)
    return row && this.keepsKey(key, row) ? row : undefined
  }

  private upgrade({ version, row }: Stored): Row | undefined {
    const { code } = this
    if (version > code.version || !hasUpgradesFrom(code, version)) return undefined
    let upgraded = row
    try {
      for (let next = version; next < code.version; next++) {
        if (!code.released && this.hadDefault.has(next)) upgraded = withDefault(upgraded, next)
        upgraded = upgradeFrom(code, next, upgraded)
      }
    } catch {
      return undefined
    }
    return this.filled(upgraded)
  }

  private tuplesOf(row: Row): Item['tuples'] {
    const tuples: Item['tuples'] = {}
    for (const [id, view] of Object.entries(this.views)) {
      const all = view.keys ? view.keys(row) : [select((view.key ?? view.by)!, row)].filter(key => key !== undefined)
      if (view.of && all.length > 0 && !Number.isInteger(amountOf(view, row))) continue
      tuples[id] = [...new Map(all.map(key => [text(key), key])).values()]
    }
    return tuples
  }

  uniqueIds(): string[] {
    return Object.keys(this.views).filter(id => this.views[id].unique)
  }

  /** The other rows that have the row's tuple in a unique index. */
  rivalsOf(item: Item, id: string): Item[] {
    const tuple = item.tuples[id]?.[0]
    if (!tuple) return []
    return this.all().filter(other => {
      const theirs = other.tuples[id]?.[0]
      return theirs && compare(theirs, tuple) === 0 && compare(other.key, item.key) !== 0
    })
  }

  fails(item: Item): boolean {
    return item.broken || this.uniqueIds().some(id => this.rivalsOf(item, id).length > 0)
  }

  /** The rows, or the entries of an index or sum. Undefined if a row that the code cannot use may belong there. */
  entriesOf(id: string | undefined): Entry[] | undefined {
    const items = this.all()
    if (!id) return items.map(({ key, row }) => ({ key, tie: [], item: row }))
    if (items.some(item => !item.tuples[id])) return undefined
    const entries = items.flatMap(item => item.tuples[id]!.map(key => ({ key, tie: item.key, item: item.row! })))
    const view = this.views[id]
    if (!view.of) return entries
    return [...Map.groupBy(entries, ({ key }) => text(key)).values()].map(group => {
      const { key } = group[0]
      const sum = group.reduce((total, { item }) => total + amountOf(view, item), 0)
      return { key, tie: [], item: { key, sum, count: group.length } }
    })
  }

  /** Whether the key has changed in a way that the table must notice at once. */
  mustRefuseKey(): boolean {
    const { key } = this.code
    const items = this.all()
    // A function is tried on the first row only, and only if the code can upgrade that.
    const noticed = !isFunction(key) || (key === keys.at(-1) && items.every(item => this.upgrade(storedOf(item))))
    return noticed && items.some(item => !this.keepsKey(item.key, storedOf(item).row))
  }

  /** Whether the table has a reason to refuse all calls. */
  mayRefuseKey(): boolean {
    const { key } = this.code
    if (this.recent.some(code => code.key !== key)) return true
    return this.recent.some(code => code.released) && (!isFunction(key) || this.keyInDoubt)
  }

  /** Whether nothing that an index or sum depends on has changed since the job last ended. */
  isSteady(id: string): boolean {
    const now = this.code
    const variant = now.views[id]
    return this.recent.every(
      code =>
        !code.released &&
        code.key === now.key &&
        code.version === now.version &&
        code.views[id] === variant &&
        (!usesFunction(variant) || code.module === now.module) &&
        (!usesRank(variant) || code.hasDefault === now.hasDefault),
    )
  }

  needsNoJob(): boolean {
    const ids = Object.keys(this.views)
    const sameViews = this.recent.every(code => Object.keys(code.views).length === ids.length)
    return !hasFunctions(this.code) && ids.length > 0 && sameViews && ids.every(id => this.isSteady(id))
  }
}
