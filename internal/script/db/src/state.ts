// Which indexes and sums of a table can be read, and how far its job has come.
//
// Their maps always hold exactly the shares that the rows' envelopes state. What can be unknown is
// whether those are the shares that the running code would compute. One record says so. It belongs to the
// code that wrote last: other code derives its own record from it, and stores that with its first write.
// A rollback can bring back the module of 0.6.0, so what that knows of the record keeps its meaning.
import { recordDefaults, refuseChangedDefault } from './defaults'
import type { Definition, View } from './definition'
import { envelopeOf, sameShare } from './envelope'
import { foreignWrite, NotReady, refuseNewer } from './errors'
import { isSelfContained, refuseUseInFunction } from './fields'
import { hasOtherKey, readRow } from './row'
import { type Hex, hexOf, LAST, readJSON, readSpan } from './store'

const STATE = ccf.strToBuf('state')
/** It has a key of its own, so that the job's steps do not conflict with each write. */
const PROGRESS = ccf.strToBuf('progress')
/** A job of 0.4.0 may have left the key of a row here. */
const OLD_PLACE = ccf.strToBuf('place')

/**
 * - ready: all rows have the right shares.
 * - unverified: it was ready for the same source, but other modules have changed. It can be read. The build has found
 *   no way for them to change what its functions return. As a second line of defence, the job looks at all rows.
 * - building: rows may have wrong shares or none, or a unique index may have duplicates.
 */
type Status = 'ready' | 'unverified' | 'building'

interface ViewState {
  fingerprint: string
  written?: string
  unique: boolean
  status: Status
  /** Whether it has ever been ready. All rows had an envelope then. */
  built: boolean
  /** While it is building: the running code has ended its cursors; see order.ts. */
  moved?: true
}

export interface State {
  fingerprint: string
  /** No row has a higher version. */
  version: number
  /** Whether the job has ended, for this fingerprint and this code. */
  visited: boolean
  views: Record<string, ViewState>
  /** The digest of the application, while anything depends on more than the declaration. */
  code: string | undefined
  /** The fingerprint of the key under which all rows are known to be stored. It is empty if several may have stored rows. */
  key: string | undefined
  /** The format for which no row needs an upgrade. */
  upgraded: string | undefined
  /** For functions: the digest of the module that declares the table, with its imports, or else of the application. */
  source: string | undefined
  /** Those of the code, as JSON. They have been recorded; see defaults.ts. */
  defaults: string | undefined
  /** Whether the job's check has been through all rows. */
  checked?: true
  /** A row was found that the key function does not give its key. */
  otherKey?: true
  /** The schema refuses its own output, so it cannot judge an upgraded row. */
  withoutSchema?: true
  /** Only in memory: the record is new, or has changed. */
  unsaved?: 'new' | 'changed'
  /** Only in memory: the table has always been plain, and needs no record. */
  plain?: true
}

export interface Progress {
  /** The findings of an earlier job are removed in "prepare", and this job's in "clear". */
  phase: 'prepare' | 'check' | 'failed' | 'rewrite' | 'clear'
  /** The key at which the phase continues, and how many keys it has visited. */
  place: Hex
  done: number
  /** Whether any row must be rewritten, and the IDs of the views that wait for that. */
  differs: boolean
  stale: string[]
}

interface Prepared {
  settled: State
  text: string
  code: string | undefined
  module: string | undefined
}

const prepared = new WeakMap<Definition, Prepared>()

/** A test has its own copy of the application's tables. The build of tests gives all of them this source. */
const SOURCE_OF_TESTS = 'test'

export const sourceOf = (table: Definition) => prepared.get(table)!.settled.source

/** Whether a record was written with the functions of the running code. Those up to 0.6.0 do not tell. */
function hasSameSource(table: Definition, stored: State | undefined): boolean {
  const source = sourceOf(table)
  if (source === SOURCE_OF_TESTS || stored?.source === SOURCE_OF_TESTS) return true
  return source !== undefined && source === stored?.source
}

/** Prepares the record of a table whose job has ended, so that nearly no request has to parse one. */
export function prepareState(table: Definition, code: string | undefined, module = prepared.get(table)?.module): void {
  const settled: State = {
    fingerprint: table.fingerprint,
    version: table.version,
    visited: true,
    views: {},
    code: table.hasFunctions ? code : undefined,
    key: table.keyFingerprint,
    upgraded: table.format,
    source: table.hasFunctions ? (module ?? code) : undefined,
    defaults: table.defaultsJSON,
  }
  for (const { id, fingerprint, written, unique } of table.views) {
    settled.views[id] = { fingerprint, written, unique, status: 'ready', built: true }
  }
  prepared.set(table, { settled, text: JSON.stringify(settled), code, module })
}

const isEmpty = (map: KvMap) => map.range({ limit: 1 }).length === 0

/** Returns the state for the running code, and writes nothing. A settled state is shared, and must not be changed. */
export function loadState(table: Definition): State {
  refuseUseInFunction()
  const { settled, text: settledText, code } = prepared.get(table)!
  const value = table.state.get(STATE)
  const text = value && ccf.bufToStr(value)
  if (text === settledText) return settled
  if (text === undefined && table.plain) return { ...settled, plain: true }
  if (isEmpty(table.rows) && isEmpty(table.findings)) return { ...settled, unsaved: 'new' }
  refuseChangedDefault(table)
  const stored: State | undefined = text === undefined ? undefined : JSON.parse(text)
  if (stored?.fingerprint !== table.fingerprint) return takeOver(table, stored)

  // The declaration has the same text, but an upgrade, a constant or a called function may have changed.
  const dependsOnCode = table.hasFunctions || !stored.visited
  // While modules load, the digest of the application is not known yet.
  const otherCode = code === undefined ? table.hasFunctions && !hasSameSource(table, stored) : code !== stored.code
  if (dependsOnCode && otherCode) return takeOver(table, stored)
  return stored.defaults === settled.defaults ? stored : { ...stored, defaults: settled.defaults, unsaved: 'changed' }
}

/** The views that the code lacks are forgotten, because its writes do not maintain them. */
function takeOver(table: Definition, previous: State | undefined): State {
  const { settled, code } = prepared.get(table)!
  const upgraded = previous !== undefined && isUpgraded(table, previous)
  const hasOlderFormat = table.version > 1 || 0 in table.upgrade
  const isSameSource = hasSameSource(table, previous)
  const state: State = {
    fingerprint: table.fingerprint,
    version: previous?.version ?? 1,
    visited: false,
    views: {},
    code,
    key: previous?.key,
    upgraded: upgraded || !hasOlderFormat ? table.format : undefined,
    source: settled.source,
    defaults: settled.defaults,
    unsaved: 'new',
  }
  for (const view of table.views) {
    const was = previous?.views[view.id]
    const status = upgraded ? statusAfter(view, was, isSameSource) : 'building'
    state.views[view.id] = { ...settled.views[view.id], status, built: was?.built ?? false }
  }
  // A changed helper mostly affects all rows. One of them then closes a sum, and a lookup that would find nothing.
  const [first] = table.hasFunctions ? table.rows.range({ limit: 1 }) : []
  if (!first) return state
  verifyRow(table, state, first[0], first[1])
  if (isKeyUnverified(table, state) && hasOtherKey(table, first[0], first[1])) state.otherKey = true
  // A key function that may call something else now counts as one with another text.
  if (state.key && !isSameSource && !isSelfContained(table.key)) state.key = ''
  return state
}

/** Whether the key function has the text with which the rows were stored, but may call something else now. */
export function isKeyUnverified(table: Definition, state: State): boolean {
  return !state.visited && !state.checked && !table.key.fields && state.key === table.keyFingerprint
}

/** Whether no row needs an upgrade. The records of 0.4.0 tell that only by the end of the job. */
export function isUpgraded(table: Definition, state: State): boolean {
  if (state.upgraded !== undefined) return state.upgraded === table.format
  return state.visited && state.version === table.version
}

function statusAfter(view: View, was: ViewState | undefined, isSameSource: boolean): Status {
  if (!was || was.status === 'building') return 'building'
  if (was.fingerprint !== view.fingerprint && was.written !== view.written) return 'building'
  if (!view.hasFunctions) return was.status
  return isSameSource ? 'unverified' : 'building'
}

export function setStatus(state: State, view: View, status: Status): void {
  if (state.views[view.id].status === status) return
  state.views[view.id].status = status
  if (status === 'ready') Object.assign(state.views[view.id], { built: true, moved: undefined })
  state.unsaved ??= 'changed'
}

/** Closes each unverified view for which a stored row differs. */
export function verifyRow(table: Definition, state: State, key: ArrayBuffer, value: ArrayBuffer): void {
  if (state.visited) return
  for (const view of table.views) {
    const unverified = state.views[view.id].status === 'unverified'
    if (unverified && isStale(table, view, key, value)) setStatus(state, view, 'building')
  }
}

export function isStale(table: Definition, view: View, key: ArrayBuffer, value: ArrayBuffer): boolean {
  try {
    return !sameShare(view.shareOf(readRow(table, key, value)), envelopeOf(value).shares[view.id])
  } catch {
    // The job reports this exception. Here it would prevent the write that mends the row.
    return true
  }
}

/** Records that the running code has stored a row. Until it does, a rollback finds nothing that it cannot read. */
export function noteWrite(table: Definition, state: State): void {
  if (state.version < table.version) {
    state.version = table.version
    state.unsaved ??= 'changed'
  }
  if (state.key && state.key !== table.keyFingerprint) {
    state.key = ''
    state.unsaved ??= 'changed'
  }
}

/** A row without an envelope may have replaced one with shares, and nothing can take those out of a view again. */
export function refuseForeign(state: State, version: number): void {
  if (version === 0 && Object.values(state.views).some(view => view.built)) throw foreignWrite()
}

export function saveState(table: Definition, state: State): void {
  if (!state.unsaved) return
  if (state.unsaved === 'new') forgetProgress(table)
  recordDefaults(table)
  state.unsaved = undefined
  table.state.set(STATE, ccf.jsonCompatibleToBuf(state))
}

/** Records the end of the job. */
export function settle(table: Definition): void {
  forgetProgress(table)
  table.state.set(STATE, ccf.strToBuf(prepared.get(table)!.text))
}

export function loadProgress(table: Definition, state: State): Progress {
  const saved = state.unsaved === 'new' ? undefined : readJSON<Progress>(table.state, PROGRESS)
  return saved ?? { phase: 'prepare', place: '', done: 0, differs: false, stale: [] }
}

export function saveProgress(table: Definition, progress: Progress): void {
  table.state.set(PROGRESS, ccf.jsonCompatibleToBuf(progress))
}

/** Call it when a row was deleted. The job's place is the key of a row, and must not keep that one. */
export function leavePlace(table: Definition, key: ArrayBuffer): void {
  const progress = readJSON<Progress>(table.state, PROGRESS)
  if (progress?.place !== hexOf(key)) return
  const [next] = readSpan(table.rows, { from: progress.place, to: LAST }, 1)
  saveProgress(table, { ...progress, place: next ? hexOf(next[0]) : LAST })
}

function forgetProgress(table: Definition): void {
  table.state.delete(PROGRESS)
  table.state.delete(OLD_PLACE)
}

export function isReady(table: Definition, view: View): boolean {
  const state = loadState(table)
  return state.version <= table.version && state.views[view.id].status !== 'building'
}

/** Whether neither the key nor a view waits for the job. */
export function servesAll(table: Definition): boolean {
  const state = loadState(table)
  const isKeyKnown = state.key === table.keyFingerprint && !state.otherKey
  return isKeyKnown && table.views.every(view => isReady(table, view))
}

export function requireReady(table: Definition, view: View): Status {
  const state = loadState(table)
  refuseNewer(state.version, table.version)
  const { status } = state.views[view.id]
  if (status === 'building') throw notReady(view.id)
  return status
}

export function notReady(what: string): NotReady {
  return new NotReady(`${what} is not ready until the job of its table has ended. Try again later.`)
}
