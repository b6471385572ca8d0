import type { Key, ListOptions, Table } from 'synod:db'
import { checkedList, checkMiss } from './bounds'
import { listFailures } from './check'
import { unary } from './checks'
import { Declared } from './declared'
import { type Definition, define, INDEX, type Options, SUM, type View } from './definition'
import { openIndex } from './indexes'
import { maintain, progressOf } from './maintain'
import { joinPage, queryOf, readPage } from './page'
import { changesOf, lastWrite, readPastRow } from './past'
import { readRow, readRowAsJSON } from './row'
import { refuseOtherRow, requireKey, verifyKey } from './rowkey'
import { loadState, prepareState } from './state'
import { bytesOf, type Hex } from './store'
import { openSum } from './sums'
import { deleteRow, writeRow, writeRows } from './write'

type Read<Item> = (table: Definition, key: ArrayBuffer, value: ArrayBuffer) => Item

export const declaredTables = new Declared<Definition>()

/** The digest of the application's modules. A test's copy of this module has none. */
let code: string | undefined

/** The digest of the source file that is being evaluated, and of all that it imports. */
let module: string | undefined

/** The build calls this before the code of each source file, and without a digest after the last one. */
export function noteModule(digest?: string): void {
  module = digest
}

/** Each entry module ends with a call of this. */
export function noteCode(digest: string): void {
  if (code === digest) return
  code = digest
  for (const definition of declaredTables.all()) prepareState(definition, code)
}

export function table(name: string, options: Options): Table<unknown, unknown, string, string> {
  const definition = define(name, options)
  prepareState(definition, code, module)
  declaredTables.add(definition)
  const { rows, layout } = definition
  const keyed = { map: rows, fields: definition.key.fields }
  const open = (key?: Hex) => {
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
  const list = <Item>(options: ListOptions | undefined, read: Read<Item>) =>
    checkedList(keyed, options, () => {
      const query = queryOf(layout, options)
      const state = open()
      return readPage(rows, query, entry => {
        if (state && !state.visited) verifyKey(definition, state, entry[0], entry[1])
        return read(definition, entry[0], entry[1])
      })
    })
  return {
    by: openViews(definition, INDEX, openIndex),
    sums: openViews(definition, SUM, openSum),
    get size() {
      return rows.size
    },
    get: lookup(key => {
      const value = rows.get(key)
      return value && readRow(definition, key, value)
    }),
    has: lookup(key => rows.has(key)),
    list: unary(options => list(options, readRow)),
    listJSON: unary(options => joinPage(list(options, readRowAsJSON))),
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
