import type { Change, Key, PastState, Table } from 'synod:db'
import { unary } from './checks'
import { Declared } from './declared'
import { type Definition, define, INDEX, type Options, SUM, type View } from './definition'
import { envelopeOf } from './envelope'
import { openIndex } from './indexes'
import { maintain } from './maintain'
import { queryOf, readPage } from './page'
import { readRow } from './row'
import { prepareState } from './state'
import { bytesOf, hexOf } from './store'
import { openSum } from './sums'
import { deleteRow, writeRow } from './write'

export const declaredTables = new Declared<Definition>()

/** The digest of the application's modules. A test's copy of this module has none. */
let code: string | undefined

/** Each entry module ends with a call of this. */
export function noteCode(digest: string): void {
  if (code === digest) return
  code = digest
  for (const definition of declaredTables.all()) prepareState(definition, code)
}

export function table(name: string, options: Options): Table<unknown, unknown, string, string> {
  const definition = define(name, options)
  prepareState(definition, code)
  declaredTables.add(definition)
  const { rows, layout } = definition
  const encode = (key: Key) => bytesOf(layout.encode(key))
  return {
    by: openViews(definition, INDEX, openIndex),
    sums: openViews(definition, SUM, openSum),
    get size() {
      return rows.size
    },
    get: unary((key: Key) => getRow(definition, rows, encode(key))),
    has: unary((key: Key) => rows.has(encode(key))),
    list: unary(options => readPage(rows, queryOf(layout, options), entry => readRow(definition, entry[0], entry[1]))),
    insert: unary(row => writeRow(definition, row, 'insert')),
    put: unary(row => writeRow(definition, row, 'put')),
    delete: unary((key: Key) => deleteRow(definition, layout.encode(key))),
    changes: change => changesOf(definition, change),
    at: state => ({ get: key => getRow(definition, state.kv[name], encode(key)) }),
    writtenAt: unary((key: Key) => lastWrite(rows, encode(key))),
    maintain: () => ({ more: maintain(definition) }),
  }
}

function openViews<T>(definition: Definition, kind: string, open: (definition: Definition, view: View) => T) {
  const byName: Record<string, T> = Object.create(null)
  for (const view of definition.views) {
    if (view.id.startsWith(kind)) byName[view.id.slice(kind.length)] = open(definition, view)
  }
  return byName
}

function getRow(definition: Definition, map: PastState['kv'][string], key: ArrayBuffer): unknown {
  const value = map.get(key)
  return value && readRow(definition, key, value)
}

function lastWrite(rows: KvMap, key: ArrayBuffer): number | undefined {
  const value = rows.get(key)
  return value && (envelopeOf(value).writtenAt ?? rows.getVersionOfPreviousWrite(key))
}

/** The job's rewrites are left out: else a new index would send each row to each follower again. */
function changesOf(definition: Definition, change: Change) {
  return change.writes
    .filter(({ map }) => map === definition.name)
    .filter(({ value }) => !value || envelopeOf(value).writtenAt === undefined)
    .map(({ key, value }) => ({
      key: definition.layout.decode(hexOf(key)),
      row: value && readRow(definition, key, value),
    }))
}
