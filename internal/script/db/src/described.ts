// A table, as the node's helpers take it.
import { exactJSON } from './checks'
import type { Share, Shares } from './envelope'
import type { Selector } from './fields'
import type { Hex } from './store'

export interface Described {
  /** Go reads it in internal/script/rows/table.go. */
  text: string
  /** Gives a row the key and the shares that are not selected by plain fields. */
  compute: RowsCompute
}

interface Table {
  name: string
  version: number
  key: Selector
  keyOf(row: unknown): Hex
  views: { id: string; unique: boolean; selectors: Selector[]; shareOf(row: unknown): Share | undefined }[]
  defaultsJSON: string | undefined
}

export function requireHelpers(): void {
  if (!ccf.rows1) throw new Error('synod:db needs ccf.rows1, which CCF and Synod up to 0.6.0 lack. Upgrade the nodes.')
}

/** In the engine, a row inherits members such as "constructor". In Go, all names that are not Unicode read as U+FFFD. */
const isPlainName = (name: string) => !(name in Object.prototype) && name.isWellFormed() && !name.includes('\ufffd')

const arePlain = (selectors: Selector[]) =>
  selectors.every(({ fields }) => fields?.every(field => field.split('.').every(isPlainName)))

export function describeForNode(table: Table): Described {
  const { name, version, key, defaultsJSON: defaults } = table
  const hasPlainKey = arePlain([key])
  const computed = table.views.filter(view => !arePlain(view.selectors))
  const views = table.views.map(view => {
    const { id, unique, selectors } = view
    return computed.includes(view)
      ? { id, unique }
      : { id, unique, fields: selectors[0].fields, amount: selectors[1]?.fields?.[0] }
  })
  return {
    text: JSON.stringify({ name, version, key: hasPlainKey ? { fields: key.fields } : {}, views, defaults }),
    compute(row) {
      const shares: Shares = hasPlainKey ? {} : { key: [table.keyOf(row)] }
      for (let i = 0; i < computed.length; i++) shares[computed[i].id] = computed[i].shareOf(row)
      return exactJSON(shares)
    },
  }
}
