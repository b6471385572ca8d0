// Each read has the model's result, or an error for which the model knows a reason.
import { isFunction, randomRow, textKey, type Untyped } from './code'
import { attempt, check, expectOutcome, type Outcome, same } from './expect'
import { compare, type Entry, randomBounds, randomPrefix, remaining } from './lists'
import { type Model, text } from './model'
import { below, oneOf, sometimes } from './random'

/** RangeError is that of the upgrade that throws. */
const UNREADABLE = ['NewerRow', 'TypeError', 'RangeError']
export const CLOSED = ['NotReady', ...UNREADABLE]

/** Reads the rows, or with an ID an index or sum. */
export class Reader {
  private readonly source: Untyped
  private readonly what: string
  private readonly entries: Entry[] | undefined
  private readonly mayBeClosed: boolean

  constructor(
    private readonly model: Model,
    table: Untyped,
    private readonly id?: string,
  ) {
    const [kind, name] = id?.split('.') ?? []
    this.source = id ? table[kind][name] : table
    this.what = id ?? 'rows'
    this.entries = model.entriesOf(id)
    this.mayBeClosed = model.mayRefuseKey() || (id !== undefined && !model.isSteady(id))
  }

  /** Returns whether there is a result to compare with these entries. */
  private served(what: string, outcome: Outcome, wanted: Entry[]): boolean {
    const unreadable = !this.entries || wanted.some(({ item }) => !item)
    const allowed = this.mayBeClosed ? [...CLOSED] : unreadable ? [...UNREADABLE] : []
    const misplaced = !this.id && this.model.mustRefuseKey()
    if (!unreadable && !misplaced) allowed.push('ok')
    expectOutcome(`${this.what}: ${what}`, outcome, allowed)
    return outcome.name === 'ok'
  }

  /** Reads all pages, whose bounds may move from one to the next. */
  pages(bounded: boolean): void {
    const entries = this.entries ?? []
    const isText = !this.id && this.model.code.key === textKey
    const prefix = bounded && !isText ? randomPrefix(entries) : []
    const reverse = below(2) === 0
    const limit = bounded ? 1 + below(5) : 100
    let bounds = bounded ? randomBounds(entries, prefix, isText) : {}
    let after: string | undefined
    let last: Entry | undefined
    do {
      const options = { ...bounds, reverse, limit, after }
      const left = remaining(entries, bounds, reverse, last)
      const wanted = left.slice(0, limit)
      const outcome = attempt(() => this.source.list(options))
      if (!this.served(`page of ${text(options)}`, outcome, wanted)) return
      const items = wanted.map(({ item }) => item)
      same(`${this.what}: page of ${text(options)}`, outcome.value.items, items)
      same(`${this.what}: last page`, outcome.value.cursor === undefined, left.length <= limit)
      if (this.source.listJSON) same(`${this.what}: JSON`, this.source.listJSON(options), text(outcome.value))
      this.checkDistinct()
      after = outcome.value.cursor
      last = wanted.at(-1)
      if (below(2) === 0) bounds = randomBounds(entries, prefix, isText)
    } while (after !== undefined)
  }

  private checkDistinct(): void {
    if (!this.id || !this.model.views[this.id].unique) return
    const distinct = new Set(this.entries!.map(({ key }) => text(key)))
    check(distinct.size === this.entries!.length, `${this.id} serves with duplicates`)
  }

  get(): void {
    const { model, id, entries = [] } = this
    const view = id ? model.views[id] : undefined
    if (view && !view.unique && !view.of) return
    const row = randomRow(model.code.version)
    const stored = entries.length > 0 ? oneOf(entries).key : undefined
    const other = id ? model.itemOf([], [{ version: model.code.version, row }]).tuples[id]?.[0] : model.homeOf(row)
    const key = sometimes(other) ?? stored
    if (!key) return
    const wanted = entries.filter(entry => compare(entry.key, key) === 0)
    const outcome = attempt(() => this.source.get(key))
    if (!this.served(`get ${text(key)}`, outcome, wanted)) return
    const item: Untyped = wanted[0]?.item
    const total = { sum: item?.sum ?? 0, count: item?.count ?? 0 }
    same(`${this.what}: get ${text(key)}`, outcome.value, view?.of ? total : item)
    if (!id) same(`has ${text(key)}`, this.source.has(key), wanted.length > 0)
    this.checkDistinct()
  }

  /** With fields, a bound that cannot be meant is refused. */
  wrongBounds(): void {
    const view = this.id ? this.model.views[this.id] : this.model.code
    const selector = 'by' in view ? view.by : view.key
    if (!selector || isFunction(selector) || !this.entries?.length) return
    const { key } = oneOf(this.entries)
    const calls: [string, unknown][] = [
      ['list', { prefix: undefined }],
      ['list', { prefix: [...key, 1] }],
    ]
    if (key.length > 0) {
      const place = below(key.length)
      const wrong = key.with(place, typeof key[place] === 'number' ? String(key[place]) : 1)
      const bound = wrong.slice(0, place + 1)
      calls.push(['list', { prefix: bound }], ['list', { from: bound }], ['list', { to: bound }])
      if (!this.id) calls.push([oneOf(['get', 'has', 'delete']), wrong], ['has', key.slice(0, -1)])
      else if ('by' in view || 'unique' in view) calls.push(['get', wrong])
    }
    const mayFail = this.mayBeClosed || this.entries.some(({ item }) => !item)
    const allowed = mayFail ? ['Invalid', ...CLOSED] : ['Invalid']
    for (const [method, argument] of calls) {
      const outcome = attempt(() => this.source[method](argument))
      expectOutcome(`${this.what}: ${method} ${text(argument)}`, outcome, allowed)
    }
  }
}
