// Which order of an index or sum a cursor belongs to.
//
// A rebuild moves entries past the cursors that callers and jobs hold. So each view counts the deployments under
// which an entry has had to move, and its cursors have that number. A rebuild that moves none keeps them valid.
import type { Definition, View } from './definition'
import type { Order } from './page'
import { isStale, type State } from './state'
import { readJSON } from './store'

/** The count is not in the table's record, which forgets a view that other code lacks. */
const keyOf = (view: View) => ccf.strToBuf(`order:${view.id}`)

const rebuildsOf = (table: Definition, view: View) => readJSON<number>(table.state, keyOf(view)) ?? 0

export function orderOf(table: Definition, view: View): Order {
  const rebuilds = rebuildsOf(table, view)
  return { mark: view.mark + rebuilds.toString(16).padStart(6, '0'), isFirst: rebuilds === 0 }
}

/** Ends the cursors of a view that is being built. None is made until it is ready, so once is enough. */
export function endCursors(table: Definition, state: State, view: View): void {
  const status = state.views[view.id]
  if (status.moved) return
  status.moved = true
  state.unsaved ??= 'changed'
  table.state.set(keyOf(view), ccf.jsonCompatibleToBuf(rebuildsOf(table, view) + 1))
}

/** Call it when a row was replaced or deleted. The job will not see that its entries had to move. */
export function endCursorsOfStaleRow(table: Definition, state: State, key: ArrayBuffer, old: ArrayBuffer): void {
  for (const view of table.views) {
    const { status, moved } = state.views[view.id]
    if (status === 'building' && !moved && isStale(table, view, key, old)) endCursors(table, state, view)
  }
}
