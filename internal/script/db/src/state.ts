// Which indexes and sums of a table can be read.
//
// Their maps always hold exactly the shares that the rows' envelopes state. What can be unknown is
// whether those are the shares that the running code would compute. One record says so. It belongs to the
// definition that wrote last: other code derives its own record from it, and stores that with its first write.
import type { Definition, View } from './definition'
import { foreignWrite, NotReady, refuseNewer } from './errors'
import { isStale, staleInSample } from './stale'
import { type Hex, readJSON } from './store'

const STATE = ccf.strToBuf('state')
/** The job's place has a key of its own, so that its steps do not conflict with each write. */
const PLACE = ccf.strToBuf('place')

/** Up to this size, the job verifies all rows after each deployment. */
const SMALL_TABLE_ROWS = 10_000

/**
 * - ready: all rows have the right shares.
 * - unverified: it was ready under another fingerprint, and no row was seen to differ. It can be read.
 * - building: rows may have wrong shares or none, or a unique index may have duplicates.
 */
type Status = 'ready' | 'unverified' | 'building'

interface ViewState {
  fingerprint: string
  unique: boolean
  status: Status
  /** Whether it has ever been ready. All rows had an envelope then. */
  built: boolean
}

export interface State {
  fingerprint: string
  /** No row has a higher version. */
  version: number
  /** Whether the job has visited all rows under this fingerprint. */
  visited: boolean
  views: Record<string, ViewState>
  /** The digest of the application that has last checked the views. */
  code: string | undefined
  /** Only in memory: the record is new, or has changed. */
  unsaved?: 'new' | 'changed'
  /** Only in memory: the table has always been plain, and needs no record. */
  plain?: true
}

const settledStates = new WeakMap<Definition, { state: State; text: string }>()

/** Prepares the record of a table whose job has ended, so that nearly no request has to parse one. */
export function prepareState(table: Definition, code: string | undefined): void {
  const state: State = {
    fingerprint: table.fingerprint,
    version: table.version,
    visited: true,
    views: {},
    code: table.views.length > 0 ? code : undefined,
  }
  for (const { id, fingerprint, unique } of table.views) {
    state.views[id] = { fingerprint, unique, status: 'ready', built: true }
  }
  settledStates.set(table, { state, text: JSON.stringify(state) })
}

/** Returns the state for the running code, and writes nothing. A settled state is shared, and must not be changed. */
export function loadState(table: Definition): State {
  const settled = settledStates.get(table)!
  const value = table.state.get(STATE)
  const text = value && ccf.bufToStr(value)
  if (text === settled.text) return settled.state
  if (text === undefined && table.plain) return { ...settled.state, plain: true }
  if (table.rows.range({ limit: 1 }).length === 0) return { ...settled.state, unsaved: 'new' }
  const stored: State | undefined = text === undefined ? undefined : JSON.parse(text)
  if (stored?.fingerprint !== table.fingerprint) return takeOver(table, stored)
  const { code } = settled.state
  if (code === undefined || code === stored.code) return stored

  // The declaration has the same text, but a constant or a function that it uses may have changed.
  if (needsFullCheck(table, stored)) return takeOver(table, stored)
  return { ...stored, code, unsaved: 'changed' }
}

function needsFullCheck(table: Definition, stored: State): boolean {
  return !stored.visited || table.rows.size <= SMALL_TABLE_ROWS || staleInSample(table, table.views).length > 0
}

/** The views that the code lacks are forgotten, because its writes do not maintain them. */
function takeOver(table: Definition, previous: State | undefined): State {
  const settled = settledStates.get(table)!.state
  const version = Math.max(table.version, previous?.version ?? 0)
  const state: State = { ...settled, version, visited: false, views: {}, unsaved: 'new' }
  for (const view of table.views) {
    const was = previous?.views[view.id]
    state.views[view.id] = { ...settled.views[view.id], status: statusAfter(view, was), built: was?.built ?? false }
  }
  const open = table.views.filter(view => state.views[view.id].status !== 'building')
  for (const view of staleInSample(table, open)) setStatus(state, view, 'building')
  return state
}

function statusAfter(view: View, was: ViewState | undefined): Status {
  if (!was || was.status === 'building' || (view.unique && !was.unique)) return 'building'
  return was.fingerprint === view.fingerprint ? was.status : 'unverified'
}

export function viewsWith(table: Definition, state: State, status: Status): View[] {
  return table.views.filter(view => state.views[view.id].status === status)
}

export function setStatus(state: State, view: View, status: Status): void {
  if (state.views[view.id].status === status) return
  state.views[view.id].status = status
  if (status === 'ready') state.views[view.id].built = true
  state.unsaved ??= 'changed'
}

/** Closes each unverified view for which a stored row differs. */
export function verifyRow(table: Definition, state: State, key: ArrayBuffer, value: ArrayBuffer): void {
  if (state.visited) return
  for (const view of viewsWith(table, state, 'unverified')) {
    if (isStale(table, view, key, value)) setStatus(state, view, 'building')
  }
}

/** A row without an envelope may have replaced one with shares, and nothing can take those out of a view again. */
export function refuseForeign(state: State, version: number): void {
  if (version === 0 && Object.values(state.views).some(view => view.built)) throw foreignWrite()
}

export function saveState(table: Definition, state: State): void {
  if (!state.unsaved) return
  if (state.unsaved === 'new') savePlace(table, undefined)
  state.unsaved = undefined
  table.state.set(STATE, ccf.jsonCompatibleToBuf(state))
}

/** The key at which the job continues: of a row, or after the visit of all rows, of a unique index. */
export function loadPlace(table: Definition): Hex {
  return readJSON<Hex>(table.state, PLACE) ?? ''
}

export function savePlace(table: Definition, place: Hex | undefined): void {
  if (place === undefined) table.state.delete(PLACE)
  else table.state.set(PLACE, ccf.jsonCompatibleToBuf(place))
}

export function isReady(table: Definition, view: View): boolean {
  const state = loadState(table)
  return state.version <= table.version && state.views[view.id].status !== 'building'
}

export function requireReady(table: Definition, view: View): Status {
  const state = loadState(table)
  refuseNewer(state.version, table.version)
  const { status } = state.views[view.id]
  if (status === 'building') throw notReady(view)
  return status
}

export function notReady(view: View): NotReady {
  return new NotReady(`${view.id} is not ready until the job of its table has ended. Try again later.`)
}
