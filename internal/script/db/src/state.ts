// Which indexes and sums of a table can be read.
//
// Their maps always hold exactly the shares that the rows' envelopes state. What can be unknown is
// whether those are the shares that the running code would compute. One record says so. It belongs to the
// definition that wrote last: other code derives its own record from it, and stores that with its first write.
import type { Definition, View } from './definition'
import { envelopeOf, sameShare } from './envelope'
import { NotReady, refuseNewer } from './errors'
import { readRow } from './row'
import { type Hex, LAST, readJSON, scan } from './store'

const STATE = ccf.strToBuf('state')
/** The job's place has a key of its own, so that its steps do not conflict with each write. */
const PLACE = ccf.strToBuf('place')

/** How much is checked at each end of a table, before an index with a changed function is used. */
const SAMPLE_ROWS = 4
const SAMPLE_BYTES = 16 << 10

/**
 * - ready: all rows have the right shares.
 * - unverified: it was ready under another fingerprint, and no row was seen to differ. It can be read.
 * - building: rows may have wrong shares or none, or a unique index may have duplicates.
 */
type Status = 'ready' | 'unverified' | 'building'

export interface State {
  fingerprint: string
  /** No row has a higher version. */
  version: number
  /** Whether the job has visited all rows under this fingerprint. */
  visited: boolean
  views: Record<string, { fingerprint: string; unique: boolean; status: Status }>
  /** Only in memory: the record is new, or has changed. */
  unsaved?: 'new' | 'changed'
  /** Only in memory: the table has always been plain, and needs no record. */
  plain?: true
}

const settledStates = new WeakMap<Definition, { state: State; text: string }>()

/** Prepares the record of a table whose job has ended, so that nearly no request has to parse one. */
export function prepareState(table: Definition): void {
  const state = newState(table, () => 'ready')
  settledStates.set(table, { state, text: JSON.stringify(state) })
}

function newState(table: Definition, statusOf: (view: View) => Status): State {
  const views: State['views'] = {}
  for (const view of table.views) {
    views[view.id] = { fingerprint: view.fingerprint, unique: view.unique, status: statusOf(view) }
  }
  return { fingerprint: table.fingerprint, version: table.version, visited: true, views }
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
  return stored?.fingerprint === table.fingerprint ? stored : takeOver(table, stored)
}

/** The views that the code lacks are forgotten, because its writes do not maintain them. */
function takeOver(table: Definition, previous: State | undefined): State {
  const state = newState(table, view => {
    const was = previous?.views[view.id]
    if (!was || was.status === 'building' || (view.unique && !was.unique)) return 'building'
    return was.fingerprint === view.fingerprint ? was.status : 'unverified'
  })
  state.version = Math.max(table.version, previous?.version ?? 0)
  state.visited = false
  state.unsaved = 'new'
  verifySample(table, state, false)
  verifySample(table, state, true)
  return state
}

function verifySample(table: Definition, state: State, reverse: boolean): void {
  if (viewsWith(table, state, 'unverified').length === 0) return
  let rows = 0
  let bytes = 0
  for (const [key, value] of scan(table.rows, { from: '', to: LAST, reverse })) {
    verifyRow(table, state, key, value)
    rows++
    bytes += value.byteLength
    if (rows === SAMPLE_ROWS || bytes >= SAMPLE_BYTES) return
  }
}

export function viewsWith(table: Definition, state: State, status: Status): View[] {
  return table.views.filter(view => state.views[view.id].status === status)
}

export function setStatus(state: State, view: View, status: Status): void {
  if (state.views[view.id].status === status) return
  state.views[view.id].status = status
  state.unsaved ??= 'changed'
}

/** Closes each unverified view for which a stored row differs. */
export function verifyRow(table: Definition, state: State, key: ArrayBuffer, value: ArrayBuffer): void {
  if (state.visited) return
  for (const view of viewsWith(table, state, 'unverified')) {
    if (isStale(table, view, key, value)) setStatus(state, view, 'building')
  }
}

/** Whether the code would not compute the share that a row has stored. It cannot judge a newer row. */
export function isStale(table: Definition, view: View, key: ArrayBuffer, value: ArrayBuffer): boolean {
  const { version, shares } = envelopeOf(value)
  if (version > table.version) return false
  try {
    return !sameShare(view.shareOf(readRow(table, key, value)), shares[view.id])
  } catch {
    // The job reports this exception. Here it would prevent the write that mends the row.
    return true
  }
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
