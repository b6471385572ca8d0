import {
  type Code,
  changed,
  deploy,
  describe,
  firstCode,
  hasFunctions,
  hasUpgradesFrom,
  keys,
  parsed,
  type Row,
  randomChange,
  randomRow,
  textKey,
  type Untyped,
  variants,
} from './code'
import { attempt, check, expectOutcome, type Outcome, same } from './expect'
import type { Parts } from './lists'
import { type Item, Model, type Stored, storedOf, text } from './model'
import { below, oneOf, seedWith, sometimes } from './random'
import { CLOSED, Reader } from './reads'
import { amongUndoneWrites } from './savepoints'
import { Walk } from './walk'

const TABLE = 't'
/** Far more transactions than honest code needs to mend all rows and end its job. */
const REPAIR_ACTIONS_MAX = 150

interface Transaction {
  transactionId?: string
  writes: { map: string; key: ArrayBuffer; value?: ArrayBuffer }[]
}

/** What has happened, for the report of a difference. */
export const events: string[] = []

/** Does the same to a table and to the model, and throws at the first difference. */
export class History {
  private readonly model = new Model()
  private readonly walk = new Walk(this.model)
  private table: Untyped
  /** The table's map, by keys in hexadecimal. */
  private stored = new Map<string, string>()
  /** What each transaction has written to it. */
  private readonly ledger: Transaction[] = []
  /** One function makes the whole table depend on all of the code, so some histories have none. */
  private readonly onlyFields: boolean
  private actions = 0
  /** How many actions the repair has taken, if one is under way. */
  private repairing: number | undefined

  constructor(seed: number) {
    seedWith(seed)
    this.onlyFields = seed % 4 === 3
    this.deployOneOf(() => firstCode([textKey, keys[0], keys[2], keys[0]][seed % 4]))
    if (this.model.code.key === textKey) this.storePlainRows()
  }

  /** As code without synod:db would. */
  private storePlainRows(): void {
    for (let i = 0; i < 12; i++) {
      const row = randomRow(1)
      ccf.kv[TABLE].set(ccf.strToBuf(textKey(row)), ccf.jsonCompatibleToBuf(row))
      this.model.set(this.model.itemOf([textKey(row)], [{ version: 0, row }]))
    }
    this.model.recent.unshift(changed(this.model.code, { version: 0, views: {} }))
    this.record()
  }

  /** Runs one transaction, and learns the ID of the one before. Returns false if it is not to be applied. */
  act(previousId: string): boolean {
    this.noteId(previousId)
    this.actions++
    const applied = this.repairing === undefined ? this.actAtRandom() : this.repair()
    if (applied && !this.model.code.released && below(2) === 0) this.read()
    return applied
  }

  stepOfWalk(previousId: string): Promise<void> {
    this.noteId(previousId)
    return this.walk.step(this.table)
  }

  private noteId(previousId: string): void {
    const last = this.ledger.at(-1)
    if (last) last.transactionId ??= previousId
  }

  /** Makes a call that may write. The action's number chooses how, so that the history stays that of its seed. */
  private attemptWrite(call: () => unknown): Outcome {
    const isPlain = this.actions % 5 !== 0
    return attempt(isPlain ? call : () => amongUndoneWrites(this.table, call))
  }

  get isRepairing(): boolean {
    return this.repairing !== undefined
  }

  private actAtRandom(): boolean {
    const { model } = this
    const dice = this.actions < 15 ? 0 : below(100)
    if (dice < 26) return this.write(oneOf(['insert', 'put', 'put']), randomRow(model.code.version))
    if (dice < 32) return this.update()
    if (dice < 36) return this.delete(model.homeOf(randomRow(1)))
    if (dice < 74) return this.step()
    if (dice < 80) return model.code.released || this.mend()
    if (dice < 84) this.deploy(oneOf(model.recent.filter(code => code.version > 0)))
    else if (dice < 97) this.deployOneOf(() => randomChange(model.code))
    else this.beginRepair()
    return true
  }

  private deployOneOf(randomCode: () => Code): void {
    let code = randomCode()
    while (this.onlyFields && hasFunctions(code)) code = randomCode()
    this.deploy(code)
  }

  private deploy(code: Code): void {
    events.push(`deploy ${describe(code)}`)
    this.model.deploy(code)
    this.walk.noteDeployment()
    this.table = deploy(TABLE, code)
    if (!code.released && this.model.needsNoJob()) same('progress without need', this.table.progress(), undefined)
  }

  private read(): void {
    const reader = new Reader(this.model, this.table, oneOf([undefined, ...Object.keys(this.model.views)]))
    const dice = below(8)
    if (dice < 2) reader.pages(false)
    else if (dice < 5) reader.pages(true)
    else if (dice < 7) reader.get()
    else reader.wrongBounds()
  }

  /** Adds the transaction's writes to the ledger, and returns the rows that it has stored or deleted. */
  private record(): (Stored | undefined)[] {
    const before = this.stored
    const entries = ccf.kv[TABLE].range({ limit: 100 })
    this.stored = new Map(entries.map(([key, value]) => [new Uint8Array(key).toHex(), ccf.bufToStr(value)]))
    const written = [...new Set([...before.keys(), ...this.stored.keys()])]
      .filter(key => before.get(key) !== this.stored.get(key))
      .map(key => ({ key: Uint8Array.fromHex(key).buffer, json: this.stored.get(key) }))
    if (written.length === 0) return []
    const writes = written.map(({ key, json }) => ({ map: TABLE, key, value: json ? ccf.strToBuf(json) : undefined }))
    this.ledger.push({ writes })
    return written.map(({ json }) => {
      const value = json && JSON.parse(json)
      return value && (value['synod:db'] ? { version: value.version, row: value.row } : { version: 0, row: value })
    })
  }

  /** Changes a row, and keeps its tuples in unique indexes. */
  private update(): boolean {
    const row = oneOf([undefined, ...this.model.all()])?.row
    return !row || this.write('put', { ...row, price: { minor: below(9) }, [`note${this.model.code.version}`]: 'y' })
  }

  private write(mode: 'insert' | 'put', row: Row, mending = false): boolean {
    const { model } = this
    const key = model.homeOf(row)
    const item = model.itemOf(key, [{ version: model.code.version, row: model.filled(parsed(row)) }])
    const isMany = this.actions % 2 === 0
    const outcome = this.attemptWrite(() => (isMany ? this.table[`${mode}Many`]([row]) : this.table[mode](row)))
    events.push(`${mode} ${text(row)}: ${outcome.name}`)
    if (!model.keepsKey(key, row)) {
      check(outcome.name !== 'ok' || !model.mustRefuseKey(), `${mode} works although the key has changed`)
      return false // Else no code would fit all rows.
    }
    if (!model.code.released) expectOutcome(mode, outcome, this.outcomesOfWrite(mode, item, mending))
    if (outcome.name === 'ok') {
      same(mode, outcome.value, isMany ? undefined : item.row)
      model.set(item)
      model.noteDefault()
    }
    this.checkWritten(outcome)
    return true
  }

  private outcomesOfWrite(mode: string, item: Item, mending: boolean): string[] {
    const { model } = this
    const old = model.items.get(text(item.key))
    const must = this.refusalsOf(item.key)
    const may = model.mayRefuseKey() ? [...CLOSED] : []
    if (item.broken) must.push('Invalid')
    if (old && mode === 'insert') must.push('Conflict')
    for (const id of model.uniqueIds()) {
      const tuples = item.tuples[id] ?? []
      const isNew = tuples.length > 0 && text(tuples) !== text(old?.tuples[id])
      const taken = model.rivalsOf(item, id).length > 0
      const refusals = model.isSteady(id) ? ['Conflict'] : ['Conflict', 'NotReady', 'NewerRow']
      // A row that cannot be read may turn out to have the tuple.
      const unknown = model.all().some(other => !other.row) && !model.failed.has(text(item.key))
      if (isNew && (taken || unknown)) must.push(...refusals)
      else if (taken || (isNew && !mending && !model.isSteady(id))) may.push(...refusals)
    }
    return [...may, ...(must.length > 0 ? must : ['ok'])]
  }

  /** The errors that each write of a key must give. */
  private refusalsOf(key: Parts): string[] {
    const { model } = this
    const old = model.items.get(text(key))
    if (old && storedOf(old).version > model.code.version) return ['NewerRow']
    return model.mustRefuseKey() && !model.failed.has(text(key)) ? [...CLOSED] : []
  }

  private delete(key: Parts): boolean {
    const { model } = this
    const outcome = this.attemptWrite(() => this.table.delete(key))
    events.push(`delete ${text(key)}: ${outcome.name}`)
    const must = this.refusalsOf(key)
    const allowed = [...(model.mayRefuseKey() ? CLOSED : []), ...(must.length > 0 ? must : ['ok'])]
    if (!model.code.released) expectOutcome('delete', outcome, allowed)
    if (outcome.name === 'ok') same('delete', outcome.value, model.items.delete(text(key)))
    if (outcome.value) model.noteDefault()
    if (outcome.value && !model.code.released) this.checkNothingLeft(key)
    this.checkWritten(outcome)
    return true
  }

  /** The job's findings and its place have no key of a deleted row, unless they are those of other code. */
  private checkNothingLeft(key: Parts): void {
    const progress = ccf.kv[`${TABLE}#state`].get(ccf.strToBuf('progress'))
    const { phase, place } = progress ? JSON.parse(ccf.bufToStr(progress)) : { phase: 'prepare', place: '' }
    if (phase === 'prepare') return
    const hex = (bytes: ArrayBuffer) => new Uint8Array(bytes).toHex()
    const findings = ccf.kv[`${TABLE}#check`].range({ limit: 1000 }).filter(([entry]) => !hex(entry).startsWith('04'))
    const stored = ccf.kv[TABLE].range({ limit: 100 }).map(([each]) => hex(each))
    for (const named of [place, ...findings.map(([, value]) => hex(value))]) {
      check(['', 'ff', ...stored].includes(named), `after the delete of ${text(key)}, the job names the row ${named}`)
    }
  }

  private checkWritten(outcome: Outcome): void {
    const written = this.record()
    check(written.length <= (outcome.name === 'ok' ? 1 : 0), `a write (${outcome.name}) changes ${written.length} rows`)
    same('stored rows', this.stored.size, this.model.items.size)
  }

  private step(): boolean {
    const { model } = this
    const { released } = model.code
    const outcome = attempt(() => this.table.maintain())
    events.push(`step: ${outcome.name} ${outcome.message ?? text(outcome.value)}`)
    const failing = model.all().filter(item => model.fails(item))
    // The node drops the writes of a step that throws.
    if (outcome.name !== 'ok') {
      check(failing.length > 0, `the job fails without need: ${outcome.message}`)
      return false
    }
    model.noteDefault()
    // The model cannot know how many rows a step rewrites, but it knows what each must become.
    for (const stored of this.record()) {
      check(stored, 'the job deletes a row')
      const item = model.items.get(text(model.homeOf(stored.row)))
      check(item && failing.length === 0, `a row changes although ${text(failing[0]?.key)} fails`)
      same('rewritten row', stored, { version: model.code.version, row: item.row })
      model.set(model.itemOf(item.key, [...item.forms, stored]))
    }
    if (released || outcome.value.more) return true
    check(failing.length === 0, `the job ends although ${text(failing[0]?.key)} fails`)
    if (model.recent.length > 1 || this.isRepairing) this.checkEnded()
    return true
  }

  /** Mends one of the rows that the table names, as an administrator would. */
  private mend(): boolean {
    const { model } = this
    const listed = this.failures()
    if (listed.length === 0) return this.step()
    const { key } = oneOf(listed)
    if (below(3) === 0) return this.delete(key)
    // It may keep its tuples, or ask for those of another failing row.
    const { serial, day } = sometimes(storedOf(oneOf(listed)).row) ?? { serial: this.actions, day: this.actions }
    const row = { ...randomRow(model.code.version), serial, day }
    const { shop, id } = storedOf(model.items.get(text(key))!).row
    return this.write('put', { ...row, shop, id, alias: id, twin: id }, this.table.progress()?.phase === 'failed')
  }

  private failures(): Item[] {
    const { model } = this
    const listed = new Set<Item>()
    let after: string | undefined
    do {
      const page = this.table.failures({ limit: 1 + below(6), after })
      for (const { key, version, row, index } of page.items) {
        const item = model.items.get(text([key].flat()))
        check(item && model.fails(item), `${text(key)} is listed as failing without need`)
        same('failing row', { version, row }, storedOf(item))
        if (index) check(model.rivalsOf(item, `by.${index}`).length > 0, `${text(key)} is no duplicate in ${index}`)
        listed.add(item)
      }
      after = page.cursor
    } while (after !== undefined)
    if (this.table.progress()?.phase !== 'failed') return [...listed]
    for (const item of model.all()) {
      const hasSoundRival = model.uniqueIds().some(id => model.rivalsOf(item, id).some(rival => !rival.broken))
      check(listed.has(item) || !(item.broken || hasSoundRival), `${text(item.key)} fails, and is not listed`)
    }
    return [...listed]
  }

  /** Deploys code that fits the stored keys and versions. From then on, only steps and mends follow. */
  beginRepair(): void {
    const { code } = this.model
    const version = Math.max(code.version, ...this.model.all().map(item => storedOf(item).version))
    const key = keys.indexOf(code.key) < 4 ? code.key : keys[0]
    const fits = !code.released && version === code.version && key === code.key
    // A faulty upgrade may stay: then its rows are mended one by one.
    if (!fits || below(2) === 0) this.deploy(changed(code, { version, key, upgrade: 'honest', oldest: 1 }))
    this.repairing = 0
  }

  private repair(): boolean {
    this.repairing!++
    check(this.repairing! < REPAIR_ACTIONS_MAX, 'the job does not end')
    return this.table.progress()?.phase === 'failed' ? this.mend() : this.step()
  }

  private checkEnded(): void {
    const { model } = this
    model.endJob()
    same('progress after the job', this.table.progress(), undefined)
    same('failures after the job', this.table.failures().items, [])
    same('entries of the check', ccf.kv[`${TABLE}#check`].size, 0)
    same('size', this.table.size, model.items.size)
    for (const item of model.all()) same('stored version', storedOf(item).version, model.code.version)
    for (const id of Object.keys(variants)) {
      if (!model.views[id]) same(`entries of the dropped ${id}`, ccf.kv[`${TABLE}#${id}`].size, 0)
    }
    for (const id of [undefined, ...Object.keys(model.views)]) new Reader(model, this.table, id).pages(false)
    if (this.isRepairing) this.follow()
    this.repairing = undefined
  }

  /** A follower reads the whole ledger through code that may have dropped its upgrades. */
  private follow(): void {
    const { model } = this
    this.deploy(changed(model.code, { oldest: 1 + below(model.code.version) }))
    const rows = new Map<string, Row>()
    // The code has kept an upgrade that cannot convert what it once did.
    const hasFault = ({ key, forms }: Item) =>
      forms.some(form => hasUpgradesFrom(model.code, form.version) && !model.convert(key, form))
    for (const transaction of this.ledger) {
      const outcome = attempt(() => this.table.changes(transaction))
      if (outcome.name === 'NewerRow' && model.highestVersion > model.code.version) return
      if (outcome.name !== 'ok' && model.all().some(hasFault)) return
      expectOutcome(`changes of ${transaction.transactionId}`, outcome, ['ok'])
      for (const { key, row } of outcome.value) {
        if (row) rows.set(text([key].flat()), row)
        else rows.delete(text([key].flat()))
      }
    }
    same('keys of the follower', [...rows.keys()].sort(), [...model.items.keys()].sort())
    for (const { key, forms } of model.all()) {
      // If an upgrade has changed since it was applied, both results are the application's own.
      const allowed = forms.map(form => text(model.convert(key, form)))
      const got = text(rows.get(text(key)))
      check(allowed.includes(got), `the follower has ${got}, want one of ${allowed}`)
    }
  }
}
