// The job of a table. It checks all rows, waits until none fails, and only then rewrites them.
import type { Migration } from 'synod:db'
import { judgeRow, type Plan, planRow, readForJob, type Verdict } from './check'
import { exactJSON } from './checks'
import { recordDefaults } from './defaults'
import type { Definition } from './definition'
import {
  DUPLICATE,
  FAILING,
  FAULTS,
  FUTURE_SHARDS,
  isUniqueAndBuilding,
  noteFault,
  noteFutureTuple,
  noteFutureTuples,
  otherHolder,
  TOO_LARGE,
  tuplesOf,
} from './findings'
import { storeRow, tryShares } from './helpers'
import { endCursors } from './order'
import { countsAs, upgraderOf } from './row'
import { noteOtherKey } from './rowkey'
import { SumTooLarge } from './shards'
import {
  loadProgress,
  loadState,
  noteWrite,
  type Progress,
  type State,
  saveProgress,
  saveState,
  setStatus,
  settle,
  verifyRow,
} from './state'
import { bytesOf, type Hex, hexOf, LAST, readSpan, scan, successor } from './store'

const STEP_ROWS = 100
/** Of what is read and written. Envelopes count, so this also bounds the entries of indexes. */
const STEP_BYTES = 128 << 10

export function progressOf(table: Definition): Migration | undefined {
  const state = loadState(table)
  if (state.visited) return undefined
  const { phase, done } = loadProgress(table, state)
  if (phase === 'prepare') return { phase: 'check', percent: 0 }
  if (phase === 'clear') return { phase: 'rewrite', percent: 100 }
  if (phase === 'failed') return { phase, percent: 0 }
  return { phase, percent: Math.min(99, Math.floor((100 * done) / Math.max(1, table.rows.size))) }
}

/** A new default needs one step, which records it and visits no row. */
export function isDue(table: Definition): boolean {
  const state = loadState(table)
  return !state.visited || state.unsaved === 'changed'
}

/** Runs one step, and returns whether another is needed. */
export function maintain(table: Definition): boolean {
  const state = loadState(table)
  recordDefaults(table)
  if (state.visited) {
    if (state.unsaved === 'changed') saveState(table, state)
    return false
  }
  const progress = loadProgress(table, state)
  const ended = new Step(table, state, progress).run()
  if (ended) {
    settle(table)
    return false
  }
  saveState(table, state)
  saveProgress(table, progress)
  return true
}

class Step {
  private rows = 0
  private bytes = 0
  private readonly beganFailed: boolean

  constructor(
    private readonly table: Definition,
    private readonly state: State,
    private readonly progress: Progress,
  ) {
    this.beganFailed = progress.phase === 'failed'
  }

  /** Goes through the phases while there is room. Returns whether the job has ended. */
  run(): boolean {
    const { table, state, progress } = this
    if (progress.phase === 'prepare' && this.clearFindings()) this.begin('check')
    if (progress.phase === 'check' && this.check()) {
      state.checked = true
      state.unsaved ??= 'changed'
      this.begin('failed')
    }
    if (progress.phase === 'failed' && this.checkFaultsAgain()) {
      state.key = table.keyFingerprint
      state.otherKey = undefined
      state.unsaved ??= 'changed'
      this.openViews(progress.stale)
      this.begin(progress.differs ? 'rewrite' : 'clear')
    }
    if (progress.phase === 'rewrite' && this.clearFutureShards() && this.rewrite()) {
      this.openViews([])
      this.begin('clear')
    }
    return progress.phase === 'clear' && this.clearFindings()
  }

  private begin(phase: Progress['phase']): void {
    Object.assign(this.progress, { phase, place: '', done: 0 })
  }

  private get isFull(): boolean {
    return this.rows >= STEP_ROWS || this.bytes >= STEP_BYTES
  }

  /**
   * Continues at the job's place, and returns whether it has reached the end. The node takes the usual rows, and each
   * gets the others. It returns the bytes that it has written.
   */
  private visitRows(each: (key: ArrayBuffer, value: ArrayBuffer) => number): boolean {
    const { table, progress } = this
    for (let { place } = progress; ; place = successor(place)) {
      const next = this.visitUsualRows(place)
      if (next === undefined) return true
      place = next
      if (this.isFull) {
        progress.place = place
        return false
      }
      const key = bytesOf(place)
      const value = table.rows.get(key)!
      this.rows++
      progress.done++
      this.bytes += value.byteLength + each(key, value)
    }
  }

  /** Returns the key at which the node has stopped. */
  private visitUsualRows(place: Hex): Hex | undefined {
    const { table, state, progress } = this
    const isRewrite = progress.phase === 'rewrite'
    const building = table.views.filter(view => isUniqueAndBuilding(state, view)).map(view => view.id)
    const step = { place, rows: STEP_ROWS - this.rows, bytes: STEP_BYTES - this.bytes, isRewrite, building }
    const { text, compute } = table.described
    const found = ccf.rows1.visit(text, exactJSON(step), upgraderOf(table, !state.withoutSchema), compute)
    this.rows += found.rows
    progress.done += found.rows
    this.bytes += found.bytes
    if (!isRewrite) this.noteDifferences({ ...found, stale: table.views.filter(view => found.stale.includes(view.id)) })
    else if (found.differs) noteWrite(table, state)
    return found.next
  }

  private clearFindings(): boolean {
    const { findings } = this.table
    for (const [key, value] of scan(findings, { from: '', to: LAST })) {
      if (this.isFull) return false
      findings.delete(key)
      this.rows++
      this.bytes += key.byteLength + value.byteLength
    }
    return true
  }

  /** A rewritten row no longer tells its earlier groups, so its deletion could not remove them. */
  private clearFutureShards(): boolean {
    const { findings } = this.table
    for (const [key, value] of scan(findings, FUTURE_SHARDS)) {
      if (this.bytes >= STEP_BYTES) return false
      findings.delete(key)
      this.bytes += key.byteLength + value.byteLength
    }
    return true
  }

  /** Returns whether it has reached the end. */
  private check(): boolean {
    return this.visitRows((key, value) => this.checkWithSums(key, value))
  }

  /** A row must be added to the sums only once, and in the order of the rewrite. */
  private checkWithSums(key: ArrayBuffer, stored: ArrayBuffer): number {
    const { plan, bytes } = this.checkRow(key, stored)
    if (!plan?.differs) return bytes
    try {
      return bytes + tryShares(this.table, hexOf(key), plan.shares)
    } catch (error) {
      if (!(error instanceof SumTooLarge)) throw error
      noteFault(this.table, TOO_LARGE, key)
      noteFault(this.table, FAILING, key)
      return bytes
    }
  }

  private checkRow(key: ArrayBuffer, stored: ArrayBuffer): Verdict & { bytes: number } {
    const { table, state } = this
    const verdict = judgeRow(table, state, key, stored)
    const { plan, fault, others = [] } = verdict
    if (fault) noteFault(table, fault, key)
    for (const other of others) noteFault(table, DUPLICATE, other)
    if (!plan) {
      verifyRow(table, state, key, stored)
      noteOtherKey(table, state, stored, verdict.error)
      return { ...verdict, bytes: this.reserveTuples(key, stored) }
    }
    this.noteDifferences(plan)
    return { ...verdict, bytes: noteFutureTuples(table, state, key, plan.shares) }
  }

  private noteDifferences({ differs, stale }: Pick<Plan, 'differs' | 'stale'>): void {
    const { table, state, progress } = this
    progress.differs ||= differs
    for (const view of stale) {
      setStatus(state, view, 'building')
      endCursors(table, state, view)
      if (!progress.stale.includes(view.id)) progress.stale.push(view.id)
    }
  }

  /** The write that mends a failing row may keep its unique tuples, so no other row may take them meanwhile. */
  private reserveTuples(key: ArrayBuffer, stored: ArrayBuffer): number {
    const { table, state } = this
    let bytes = 0
    for (const view of table.views) {
      if (!isUniqueAndBuilding(state, view)) continue
      for (const tuple of tuplesOf(table, view, key, stored)) {
        bytes += noteFutureTuple(table, view, tuple, key)
        const other = otherHolder(table, view, tuple, hexOf(key))
        if (!other) continue
        noteFault(table, DUPLICATE, key)
        noteFault(table, DUPLICATE, other)
      }
    }
    return bytes
  }

  /** Forgets the faults that have been mended, and returns whether none is left. */
  private checkFaultsAgain(): boolean {
    const { table } = this
    // One fault can turn into another, so the first one is always read again.
    for (;;) {
      const [found] = readSpan(table.findings, FAULTS, 1)
      if (!found) return true
      if (this.isFull) return false
      const [entry, key] = found
      const stored = table.rows.get(key)
      const verdict = stored && this.checkRow(key, stored)
      if (verdict?.fault && hexOf(entry).startsWith(verdict.fault)) {
        // An exception drops the step's writes, so a step that has come forward ends without one.
        if (this.beganFailed && this.rows === 0) throw verdict.error
        return false
      }
      table.findings.delete(entry)
      this.rows++
      this.bytes += (stored?.byteLength ?? 0) + (verdict?.bytes ?? 0)
    }
  }

  private openViews(except: string[]): void {
    for (const view of this.table.views) {
      if (!except.includes(view.id)) setStatus(this.state, view, 'ready')
    }
  }

  /** Returns whether it has reached the end. */
  private rewrite(): boolean {
    try {
      return this.visitRows((key, value) => this.rewriteRow(key, value))
    } catch (error) {
      if (!(error instanceof SumTooLarge)) throw error
      // Writes have added to the sum since the check. Another check names the rows that no longer fit.
      this.state.checked = undefined
      this.state.unsaved ??= 'changed'
      this.begin('prepare')
      return false
    }
  }

  /** Gives a row the code's version and shares. Returns the size of what it has stored. */
  private rewriteRow(keyBytes: ArrayBuffer, stored: ArrayBuffer): number {
    const { table, state } = this
    const row = readForJob(table, state, keyBytes, stored)
    const json = JSON.stringify(row) // before an index's function can change the row
    const { old, shares, differs } = planRow(table, state, keyBytes, stored, row)
    if (!differs) return 0
    const size = storeRow(table, hexOf(keyBytes), json, shares, countsAs(table, old.version))
    noteWrite(table, state)
    return size
  }
}
