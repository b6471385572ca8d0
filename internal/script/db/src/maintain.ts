// The job of a table. It checks all rows, waits until none fails, and only then rewrites them.
import type { Migration } from 'synod:db'
import { judgeRow, planRow, readForJob, type Verdict } from './check'
import { recordDefaults } from './defaults'
import { type Definition, idsOf } from './definition'
import { pack } from './envelope'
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
import { endCursors } from './order'
import { countsAs } from './row'
import { noteOtherKey } from './rowkey'
import { Shards, SumTooLarge } from './shards'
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
import { hexOf, LAST, readSpan, scan } from './store'
import { replaceRow } from './write'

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

  /** Continues at the job's place, and returns whether it has reached the end. each returns the bytes it wrote. */
  private visit(map: KvMap, each: (key: ArrayBuffer, value: ArrayBuffer) => number): boolean {
    for (const [key, value] of scan(map, { from: this.progress.place, to: LAST })) {
      if (this.isFull) {
        this.progress.place = hexOf(key)
        return false
      }
      this.rows++
      this.progress.done++
      this.bytes += value.byteLength + each(key, value)
    }
    return true
  }

  private clearFindings(): boolean {
    const { findings } = this.table
    const ended = this.visit(findings, key => {
      findings.delete(key)
      return key.byteLength
    })
    this.progress.place = '' // The key of a finding has values of a row, which may be deleted.
    return ended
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
    const trial = new Shards(this.table, true)
    const ended = this.visit(this.table.rows, (key, value) => this.checkWithSums(trial, key, value))
    trial.save()
    return ended
  }

  /** A row must be added to the sums only once, and in the order of the rewrite. */
  private checkWithSums(trial: Shards, key: ArrayBuffer, stored: ArrayBuffer): number {
    const { plan, bytes } = this.checkRow(key, stored)
    if (!plan?.differs) return bytes
    try {
      const { sums } = idsOf(this.table, plan.old.shares, plan.shares)
      return bytes + trial.exchange(sums, key, plan.old.shares, plan.shares)
    } catch (error) {
      if (!(error instanceof SumTooLarge)) throw error
      noteFault(this.table, TOO_LARGE, key)
      noteFault(this.table, FAILING, key)
      return bytes
    }
  }

  private checkRow(key: ArrayBuffer, stored: ArrayBuffer): Verdict & { bytes: number } {
    const { table, state, progress } = this
    const verdict = judgeRow(table, state, key, stored)
    const { plan, fault, others = [] } = verdict
    if (fault) noteFault(table, fault, key)
    for (const other of others) noteFault(table, DUPLICATE, other)
    if (!plan) {
      verifyRow(table, state, key, stored)
      noteOtherKey(table, state, stored, verdict.error)
      return { ...verdict, bytes: this.reserveTuples(key, stored) }
    }
    progress.differs ||= plan.differs
    for (const view of plan.stale) {
      setStatus(state, view, 'building')
      endCursors(table, state, view)
      if (!progress.stale.includes(view.id)) progress.stale.push(view.id)
    }
    return { ...verdict, bytes: noteFutureTuples(table, state, key, plan.shares) }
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
    const shards = new Shards(this.table)
    try {
      return this.visit(this.table.rows, (key, value) => this.rewriteRow(shards, key, value))
    } catch (error) {
      if (!(error instanceof SumTooLarge)) throw error
      // Writes have added to the sum since the check. Another check names the rows that no longer fit.
      this.state.checked = undefined
      this.state.unsaved ??= 'changed'
      this.begin('prepare')
      return false
    } finally {
      shards.save()
    }
  }

  /** Gives a row the code's version and shares. Returns the size of what it has stored. */
  private rewriteRow(shards: Shards, keyBytes: ArrayBuffer, stored: ArrayBuffer): number {
    const { table, state } = this
    const row = readForJob(table, state, keyBytes, stored)
    const json = JSON.stringify(row) // before an index's function can change the row
    const { old, shares, differs } = planRow(table, state, keyBytes, stored, row)
    if (!differs) return 0
    const writtenAt = old.writtenAt ?? table.rows.getVersionOfPreviousWrite(keyBytes)
    const value = pack(table, shares, json, { writtenAt, from: countsAs(table, old.version) })
    replaceRow(table, shards, hexOf(keyBytes), keyBytes, value, old.shares, shares)
    noteWrite(table, state)
    return value.byteLength
  }
}
