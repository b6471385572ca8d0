// The rows of a history, and the versions of the application that it deploys.
import { type IndexOptions, type SumOptions, table } from 'synod:db'
import { type Parts, randomTuple } from './lists'
import { below, oneOf } from './random'

/** The amount is n in version 1, and m in version 2. */
export interface Row {
  id: string
  group: Parts
  tags: Parts[]
  serial: number
  n?: number
  m?: number
}

export const randomId = () => oneOf(['', 'a', 'a\0', 'é']) + oneOf(['', '1', '2', '3'])

export const randomRow = (): Row => ({
  id: randomId(),
  group: randomTuple(),
  tags: Array.from({ length: below(3) }, randomTuple),
  serial: below(40),
  n: below(21) - 10,
})

export const inVersion = (version: number, { n, ...rest }: Row): Row => ({ ...rest, [version === 1 ? 'n' : 'm']: n })

/** Variants with the same meaning differ only in their text. */
export interface Variant {
  meaning: string
  unique?: boolean
  keys(row: Row): Parts[]
}

export const variants: Record<string, Variant[]> = {
  tags: [
    { meaning: 'tags', keys: r => r.tags },
    { meaning: 'tags', keys: renamed => renamed.tags },
    { meaning: 'first tag', keys: r => r.tags.slice(0, 1) },
  ],
  serial: [
    { meaning: 'serial', keys: r => [[r.serial]] },
    { meaning: 'unique serial', unique: true, keys: r => [[r.serial]] },
    { meaning: 'unique serial', unique: true, keys: renamed => [[renamed.serial]] },
    { meaning: 'unique remainder', unique: true, keys: r => [[r.serial % 30]] },
  ],
  total: [
    { meaning: 'all', keys: r => [r.group] },
    { meaning: 'all', keys: renamed => [renamed.group] },
    { meaning: 'some', keys: r => (r.serial < 30 ? [r.group] : []) },
  ],
}

export type Views = Record<string, Variant | undefined>

export function declare(name: string, textKeys: boolean, version: number, views: Views) {
  const indexes: Record<string, IndexOptions<Row>> = {}
  const sums: Record<string, SumOptions<Row>> = {}
  for (const [view, variant] of Object.entries(views)) {
    if (!variant) continue
    const { keys, unique } = variant
    // The variant must be in the function's text, as it would be in an application.
    const by = new Function('row', `return (${keys})(row)[0]`) as SumOptions<Row>['by']
    if (view === 'total') sums[view] = { by, of: version === 1 ? r => r.n! : r => r.m! }
    else indexes[view] = { keys, unique }
  }
  const first = { 0: (old: object, id: unknown) => ({ id, ...old }) }
  const upgrade = version === 1 ? first : { ...first, 1: (old: Row) => inVersion(2, old) }
  const options = { indexes, sums, version, upgrade }
  if (textKeys) return table<Row>(name, { ...options, textKey: r => r.id })
  return table<Row>(name, { ...options, key: r => r.id })
}
