import { DbError, type Table } from 'synod:db'
import { declare, inVersion, type Row, randomId, randomRow, type Variant, type Views, variants } from './code'
import { checkPages, compare, type Entry, randomBounds, same } from './lists'
import { below, oneOf, seedWith, sometimes } from './random'

/** Returns the name of the error, or "ok". */
function outcomeOf(action: () => unknown): string {
  try {
    action()
    return 'ok'
  } catch (error) {
    if (error instanceof DbError) return error.name
    throw error
  }
}

/** Does the same to a table and to a Map, and throws at the first difference. */
export class History {
  private readonly name: string
  private readonly textKeys: boolean
  private readonly rows = new Map<string, Row>()
  private table!: Table<Row, Row, string, string>
  private version = 1
  private views: Views = {}
  /** The code that was deployed when the job last ended, and all since. */
  private recent: { version: number; views: Views }[] = [{ version: 1, views: {} }]
  private actions = 0

  constructor(readonly seed: number) {
    seedWith(seed)
    this.name = `history ${seed}`
    this.textKeys = seed % 2 === 0
    for (let i = 0; this.textKeys && i < 12; i++) {
      const { id, ...value } = randomRow()
      ccf.kv[this.name].set(ccf.strToBuf(id), ccf.jsonCompatibleToBuf(value))
      this.rows.set(id, { id, ...value })
    }
    this.deploy()
  }

  act(): void {
    this.actions++
    const dice = below(100)
    if (dice < 12) this.deploy()
    else if (dice < 45) this.write(oneOf(['insert', 'put', 'put']), randomRow())
    else if (dice < 53) this.delete(randomId())
    else if (dice < 75) this.step()
    else if (dice < 78) this.finish()
    else if (dice < 82) this.checkRows()
    else this.checkView(oneOf(Object.keys(variants)))
  }

  private deploy(): void {
    const changed = oneOf(Object.keys(variants))
    const next = { ...this.views, [changed]: oneOf([undefined, ...variants[changed]]) }
    this.views = sometimes(oneOf(this.recent).views) ?? next
    this.version = this.actions < 150 ? 1 : oneOf([1, 2, 2])
    this.recent.push({ version: this.version, views: this.views })
    this.table = declare(this.name, this.textKeys, this.version, this.views)
  }

  private storedRows(): { version?: number; row?: Row }[] {
    return ccf.kv[this.name].range({ limit: 100 }).map(([, value]) => ccf.bufToJsonCompatible(value))
  }

  private rolledBack(): boolean {
    return this.recent.some(code => code.version > this.version)
  }

  /** The model does not know how far a job has come, so it takes the versions from the store. */
  private newerIds(): string[] {
    if (!this.rolledBack()) return []
    return this.storedRows().flatMap(({ version, row }) => (version === 2 ? [row!.id] : []))
  }

  /** Whether the view's name has recently had another meaning. Its values are then exact only after the job. */
  private redefined(view: string): boolean {
    return this.recent.some(({ views }) => views[view] && views[view].meaning !== this.views[view]?.meaning)
  }

  private write(mode: 'insert' | 'put', row: Row): void {
    const allowed = this.outcomesOfWrite(mode, row)
    const outcome = outcomeOf(() => this.table[mode](inVersion(this.version, row)))
    if (!allowed.includes(outcome)) same(mode, outcome, allowed)
    if (outcome === 'ok') this.rows.set(row.id, row)
  }

  private outcomesOfWrite(mode: string, row: Row): string[] {
    if (mode === 'insert' && this.rows.has(row.id)) return ['Conflict']
    if (this.newerIds().includes(row.id)) return ['NewerRow']
    const serial = this.views.serial
    if (!serial?.unique) return ['ok']
    if (this.rolledBack() && this.redefined('serial')) return ['ok', 'Conflict']
    const others = [...this.rows.values()].filter(other => other.id !== row.id)
    if (!others.some(other => compare(serial.keys(other)[0], serial.keys(row)[0]) === 0)) return ['ok']
    return this.table.by.serial.ready && !this.redefined('serial') ? ['Conflict'] : ['ok', 'Conflict']
  }

  private delete(id: string): void {
    const want = this.newerIds().includes(id) ? 'NewerRow' : 'ok'
    const outcome = outcomeOf(() => same('deleted', this.table.delete(id), this.rows.delete(id)))
    same('delete', outcome, want)
  }

  /** Returns whether another step would help. */
  private step(): boolean {
    let more = true
    const outcome = outcomeOf(() => {
      more = this.table.maintain().more
    })
    if (outcome === 'NewerRow' && this.newerIds().length > 0) return false
    if (outcome === 'Conflict') this.mendDuplicate()
    else same('step', outcome, 'ok')
    if (!more && this.recent.length > 1) this.checkEnded()
    return more
  }

  private finish(): void {
    for (let steps = 0; this.step(); steps++) same('the job ends', steps < 100, true)
  }

  private mendDuplicate(): void {
    const [[first, second]] = this.table.by.serial.duplicates()
    same('duplicates', this.views.serial?.keys(first), this.views.serial?.keys(second))
    this.delete(second.id)
  }

  private checkEnded(): void {
    this.recent = this.recent.slice(-1)
    for (const { version } of this.storedRows()) same('stored version', version, this.version)
    for (const view of Object.keys(variants)) {
      const map = ccf.kv[`${this.name}#${view === 'total' ? 'sums' : 'by'}.${view}`]
      if (!this.views[view]) same('entries of a dropped view', map.size, 0)
      this.checkView(view, {})
    }
  }

  private checkRows(): void {
    same('size', this.table.size, this.rows.size)
    if (this.newerIds().length > 0) {
      same('list', outcomeOf(this.table.list), 'NewerRow')
      return
    }
    const entries = this.entriesOf(row => [[row.id]])
    checkPages(this.table.list, entries, { from: sometimes([randomId()]), to: sometimes([randomId()]) })
  }

  private checkView(view: string, bounds: object = randomBounds()): void {
    const variant = this.views[view]
    if (!variant) return
    const { list, ready } = view === 'total' ? this.table.sums.total : this.table.by[view]
    if (this.newerIds().length > 0) same(view, outcomeOf(list), 'NewerRow')
    if (!ready) {
      const unchanged = this.recent.every(({ views }) => views[view]?.meaning === variant.meaning)
      same(`${view} is closed without need`, unchanged && !this.rolledBack(), false)
      same(`${view} serves while it is not ready`, outcomeOf(list) === 'ok', false)
      return
    }
    if (this.redefined(view)) return
    const entries = this.entriesOf(variant.keys)
    const groups = [...Map.groupBy(entries, ({ key }) => JSON.stringify(key)).values()]
    if (variant.unique) same('distinct keys', groups.length, entries.length)
    checkPages(list, view === 'total' ? groups.map(totalOf) : entries, bounds)
  }

  private entriesOf(keys: Variant['keys']): Entry[] {
    return [...this.rows.keys()].sort().flatMap(id => {
      const row = this.rows.get(id)!
      const distinct = new Map(keys(row).map(key => [JSON.stringify(key), key]))
      return [...distinct.values()].map(key => ({ key, item: inVersion(this.version, row) }))
    })
  }
}

function totalOf(group: Entry[]): Entry {
  const { key } = group[0]
  const rows = group.map(({ item }) => item as Row)
  const sum = rows.reduce((total, row) => total + (row.n ?? row.m!), 0)
  return { key, item: { key, sum, count: rows.length } }
}
