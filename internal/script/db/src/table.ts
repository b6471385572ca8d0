import type { Key, ListOptions, Page, Table } from 'synod:db'
import { checkedList, checkMiss } from './bounds'
import { listFailures } from './check'
import { unary } from './checks'
import { Declared } from './declared'
import { type Definition, define, INDEX, type Options, SUM, type View } from './definition'
import { refuseUseInFunction } from './fields'
import { parsePage, readUsualPage } from './helpers'
import { openIndex } from './indexes'
import { maintain, progressOf } from './maintain'
import { joinPage, queryOf, readPage } from './page'
import { changesOf, lastWrite, readPastRow } from './past'
import { readRow } from './row'
import { refuseOtherRow, requireKey, verifyKey } from './rowkey'
import { isKeyUnverified, loadState, prepareState } from './state'
import { bytesOf, type Hex } from './store'
import { openSum } from './sums'
import { deleteRow, writeRow, writeRows } from './write'

type OfUsual<Item> = (page: Page<string> | undefined) => Page<Item> | undefined

const asItIs = <T>(value: T) => value

export const declaredTables = new Declared<Definition>()

/** The digest of the application's modules. A test's copy of this module has none. */
let code: string | undefined

/** The digest of the source file that is being evaluated, and of all that it imports. */
let module: string | undefined

/** How another file changes a value that the tables of this one use. */
let changeFromOutside: string | undefined

/** The build calls this before the code of a source file. Without a digest, its tables depend on all of the code. */
export function noteModule(digest?: string, change?: string): void {
  module = digest
  changeFromOutside = change
}

/** Each entry module ends with a call of this. */
export function noteCode(digest: string): void {
  if (code === digest) return
  code = digest
  for (const definition of declaredTables.all()) prepareState(definition, code)
}

export function table(name: string, options: Options): Table<unknown, unknown, string, string> {
  const definition = define(name, options)
  if (definition.hasFunctions && changeFromOutside) {
    throw new TypeError(
      `${changeFromOutside}, which this table's functions use, so its indexes and sums could be wrong. ` +
        'Give it its value where it is declared, or store the value in each row.',
    )
  }
  prepareState(definition, code, module)
  declaredTables.add(definition)
  const { rows, layout } = definition
  const keyed = { map: rows, fields: definition.key.fields }
  const open = (key?: Hex) => {
    refuseUseInFunction()
    if (definition.plain) return undefined
    const state = loadState(definition)
    requireKey(definition, state, key)
    if (key !== undefined) refuseOtherRow(definition, state, key)
    return state
  }
  /** Makes a method that looks for one row. */
  const lookup = <Result>(find: (key: ArrayBuffer) => Result) =>
    unary((key: Key) => {
      const encoded = layout.encode(key)
      open(encoded)
      const result = find(bytesOf(encoded))
      if (result === undefined || result === false) checkMiss(keyed, key)
      return result
    })
  /** The two functions give the same kind of item: one for the node's page, and one for a row that it has not taken. */
  const list = <Item>(options: ListOptions | undefined, ofUsual: OfUsual<Item>, ofRow: (row: unknown) => Item) =>
    checkedList(keyed, options, () => {
      const query = queryOf(layout, options)
      const state = open()
      const isUsual = state !== undefined && !isKeyUnverified(definition, state)
      const usual = isUsual ? ofUsual(readUsualPage(definition, '', query)) : undefined
      if (usual) return usual
      return readPage(rows, query, entry => {
        if (state && !state.visited) verifyKey(definition, state, entry[0], entry[1])
        return ofRow(readRow(definition, entry[0], entry[1]))
      })
    })
  return {
    by: openViews(definition, INDEX, openIndex),
    sums: openViews(definition, SUM, openSum),
    get size() {
      refuseUseInFunction()
      return rows.size
    },
    get: lookup(key => {
      const value = rows.get(key)
      return value && readRow(definition, key, value)
    }),
    has: lookup(key => rows.has(key)),
    list: unary(options => list(options, parsePage, asItIs)),
    listJSON: unary(options => joinPage(list(options, asItIs, JSON.stringify))),
    insert: unary(row => writeRow(definition, row, 'insert')),
    put: unary(row => writeRow(definition, row, 'put')),
    insertMany: unary(all => writeRows(definition, all, 'insert')),
    putMany: unary(all => writeRows(definition, all, 'put')),
    delete: unary((key: Key) => {
      const existed = deleteRow(definition, layout.encode(key))
      if (!existed) checkMiss(keyed, key)
      return existed
    }),
    changes: change => changesOf(definition, change),
    at: state => ({
      get(key) {
        const encoded = bytesOf(layout.encode(key))
        const value = state.kv[name].get(encoded)
        return value && readPastRow(definition, encoded, value)
      },
    }),
    writtenAt: lookup(key => lastWrite(rows, key)),
    maintain: () => ({ more: maintain(definition) }),
    progress: () => progressOf(definition),
    failures: unary(options => listFailures(definition, options)),
  }
}

function openViews<T>(definition: Definition, kind: string, open: (definition: Definition, view: View) => T) {
  const byName: Record<string, T> = Object.create(null)
  for (const view of definition.views) {
    if (view.id.startsWith(kind)) byName[view.id.slice(kind.length)] = open(definition, view)
  }
  return byName
}
