// A table as the running code declares it. Nothing here reads the store.
import type { KeyPart } from 'synod:db'
import { checkObject, checkOptions, checkType, kindOf } from './checks'
import { type Defaults, defaultsAsJSON, filledCopy } from './defaults'
import { type Described, describeForNode, requireHelpers } from './described'
import { headOf, type IndexShare, type Share, type Shares } from './envelope'
import { Invalid } from './errors'
import { asWritten, encoderOf, ofAmount, ofFunction, ofGroup, ofKey, type Selector } from './fields'
import { checkKeySize, type RowLayout, textKeys, tupleKeys } from './keys'
import { type Validate, validatorOf } from './schema'
import { type Hex, hexOf } from './store'
import { encodeTuple } from './tuple'

const KEYS_PER_ROW_MAX = 1000
export const INDEX = 'by.'
export const SUM = 'sums.'

/** An index or a sum. */
export interface View {
  /** INDEX or SUM, and then its name. */
  id: string
  unique: boolean
  /** The first one selects its tuples. */
  selectors: Selector[]
  hasFunctions: boolean
  /** Changes with its fields, their defaults, the text of its functions, and the table's version. */
  fingerprint: string
  /** The same for the functions as they were written. Records of 0.4.0 have only the fingerprint. */
  written: string
  /** Names it in cursors. */
  mark: Hex
  shareOf(row: unknown): Share | undefined
}

export interface Definition {
  name: string
  rows: KvMap
  state: KvMap
  findings: KvMap
  layout: RowLayout
  key: Selector
  keyFingerprint: string
  version: number
  /** Changes with what an upgrade must be run for. */
  format: string
  /** Of the envelopes of this version. */
  head: string
  upgrade: Record<number, (old: unknown, key: KeyPart[] | string) => unknown>
  defaults: Defaults
  /** Undefined if there are none. */
  defaultsJSON: string | undefined
  views: View[]
  described: Described
  hasUniqueIndex: boolean
  /** Whether its key or a view can change with code outside the declaration. */
  hasFunctions: boolean
  /** Changes with anything for which the job must visit the rows. */
  fingerprint: string
  /** Whether it uses nothing but text keys and JSON, so that code without synod:db can share the map. */
  plain: boolean
  hasSchema: boolean
  validate: Validate
  keyOf(row: unknown): Hex
  mapOf(viewId: string): KvMap
}

export interface Options {
  schema?: unknown
  key?: unknown
  textKey?: unknown
  indexes?: Record<string, unknown>
  sums?: Record<string, unknown>
  defaults?: unknown
  version?: number
  upgrade?: Definition['upgrade']
}

export function define(name: string, options: Options): Definition {
  requireHelpers()
  // The names of a table's other maps have a #, so they cannot be another table's.
  if (typeof name !== 'string' || name === '' || name.includes('#') || !name.isWellFormed()) {
    throw new TypeError("A table's name must be a text that is not empty, and has no #.")
  }
  checkOptions('table', options, ['schema', 'key', 'textKey', 'indexes', 'sums', 'defaults', 'version', 'upgrade'])
  const { textKey, indexes = {}, sums = {}, version = 1, upgrade = {} } = options
  if (!options.key === !textKey) throw new TypeError('A table needs either key or textKey.')
  const key = textKey ? ofFunction('textKey', textKey) : ofKey(options.key)
  checkVersions(version, upgrade)
  const defaultsJSON = defaultsAsJSON(options.defaults ?? {})
  const defaults: Defaults = JSON.parse(defaultsJSON ?? '{}')
  if (key.fields && defaultsFor([key], defaults).length > 0) throw new TypeError('A field of the key has a default.')
  const validate = validatorOf(options.schema)
  const layout = textKey ? textKeys : tupleKeys
  const rowFormat = [version, 0 in upgrade]
  const views = [
    ...sortedByName('indexes', indexes).map(([own, index]) => defineIndex(name, INDEX + own, index, rowFormat)),
    ...sortedByName('sums', sums).map(([own, sum]) => defineSum(name, SUM + own, sum, rowFormat)),
  ].map(view => withDefaults(view, defaults))
  const maps = Object.fromEntries(views.map(({ id }) => [id, ccf.kv[`${name}#${id}`]]))
  const table: Omit<Definition, 'described'> = {
    name,
    rows: ccf.kv[name],
    state: ccf.kv[`${name}#state`],
    findings: ccf.kv[`${name}#check`],
    layout,
    key,
    keyFingerprint: fingerprintOf(!textKey, asWritten(key)),
    version,
    format: String(rowFormat),
    head: headOf(version),
    upgrade,
    defaults,
    defaultsJSON,
    views,
    hasUniqueIndex: views.some(view => view.unique),
    hasFunctions: !key.fields || views.some(view => view.hasFunctions),
    fingerprint: fingerprintOf(rowFormat, !textKey, key.text, ...views.map(view => view.fingerprint)),
    plain: layout === textKeys && version === 1 && !upgrade[0] && views.length === 0 && !defaultsJSON,
    hasSchema: options.schema !== undefined,
    validate: defaultsJSON ? input => filledCopy(validate(input), defaults) : validate,
    keyOf: key.fields ? (encoderOf(key) as Definition['keyOf']) : row => layout.encode(key.select(row)),
    mapOf: id => maps[id],
  }
  return { ...table, described: describeForNode(table) }
}

/** Whether other code has given a row a share in a view that the row is now to leave. */
export function hasDroppedShare(before: Shares | undefined, after: Shares): boolean {
  for (const id in before) {
    if (!(id in after)) return true
  }
  return false
}

/** The defaults on which selectors depend. A function may read any field. */
function defaultsFor(selectors: Selector[], defaults: Defaults): [string, unknown][] {
  const reads = ({ fields }: Selector, name: string) => !fields || fields.some(path => path.split('.')[0] === name)
  return Object.entries(defaults).filter(([name]) => selectors.some(selector => reads(selector, name)))
}

/** A view by other fields keeps its fingerprints, and so it keeps serving. */
function withDefaults(view: View, defaults: Defaults): View {
  const used = defaultsFor(view.selectors, defaults)
  if (used.length === 0) return view
  const text = JSON.stringify(used)
  return { ...view, fingerprint: fingerprintOf(view.fingerprint, text), written: fingerprintOf(view.written, text) }
}

function checkVersions(version: number, upgrade: Definition['upgrade']): void {
  if (!Number.isSafeInteger(version) || version < 1) {
    throw new TypeError(`A table's version must be an integer from 1, not ${JSON.stringify(version)}.`)
  }
  checkObject('upgrade', upgrade)
  for (const [from, convert] of Object.entries(upgrade)) {
    if (!/^(0|[1-9]\d*)$/.test(from) || Number(from) >= version) {
      throw new TypeError(`upgrade has the key "${from}". Its keys are the old versions, below version ${version}.`)
    }
    checkType(`upgrade[${from}]`, convert, 'function')
  }
}

function sortedByName<T>(what: string, views: Record<string, T>): [string, T][] {
  checkObject(what, views)
  // In an object literal, the name __proto__ sets the prototype, and the index would be lost.
  if (![Object.prototype, null].includes(Object.getPrototypeOf(views))) {
    throw new TypeError(`${what} must be a plain object, without the name __proto__.`)
  }
  const names = Object.keys(views).sort()
  for (const name of names) {
    if (!/^[\w$.-]+$/.test(name)) throw new TypeError(`${what} has the name "${name}". Use A-Z, a-z, 0-9 and _$.-`)
  }
  return names.map(name => [name, views[name]])
}

function defineIndex(table: string, id: string, given: unknown, rowFormat: unknown): View {
  const isShort = typeof given === 'function' || Array.isArray(given)
  const options = (isShort ? { key: given } : given) as { key?: unknown; keys?: unknown; unique?: boolean }
  checkOptions(id, options, ['key', 'keys', 'unique'])
  const several = 'keys' in options
  if (several && 'key' in options) throw new TypeError(`${id} has both key and keys. Use one.`)
  const key = several ? ofFunction(`${id}.keys`, options.keys) : ofGroup(`The key of ${id}`, options.key)
  const { unique = false } = options
  checkType(`${id}.unique`, unique, 'boolean')
  const encode = encoderOf(key)
  return {
    id,
    unique,
    selectors: [key],
    hasFunctions: !key.fields,
    fingerprint: fingerprintOf(rowFormat, id, several, unique, key.text),
    written: fingerprintOf(rowFormat, id, several, unique, asWritten(key)),
    mark: markOf(table, id, [key]),
    shareOf(row) {
      if (several) return distinctTuples(id, key.select(row))
      const tuple = encode(row)
      return tuple === undefined ? undefined : [checkKeySize(tuple)]
    },
  }
}

function distinctTuples(id: string, keys: unknown): IndexShare | undefined {
  if (keys === undefined) return undefined
  if (!Array.isArray(keys) || keys.length > KEYS_PER_ROW_MAX) {
    throw new Invalid(`The keys of a row in ${id} must be an array of at most ${KEYS_PER_ROW_MAX}.`)
  }
  const tuples = new Set(Array.from(keys, key => checkKeySize(encodeTuple(key))))
  return tuples.size > 0 ? [...tuples].sort() : undefined
}

function defineSum(table: string, id: string, given: unknown, rowFormat: unknown): View {
  checkOptions(id, given, ['by', 'of'])
  const options = given as { by?: unknown; of?: unknown }
  const by = ofGroup(`${id}.by`, options.by)
  const of = ofAmount(`${id}.of`, options.of)
  const encode = encoderOf(by)
  return {
    id,
    unique: false,
    selectors: [by, of],
    hasFunctions: !by.fields || !of.fields,
    fingerprint: fingerprintOf(rowFormat, id, by.text, of.text),
    written: fingerprintOf(rowFormat, id, asWritten(by), asWritten(of)),
    mark: markOf(table, id, [by, of]),
    shareOf(row) {
      const group = encode(row)
      if (group === undefined) return undefined
      const amount = of.select(row) as number
      if (!Number.isSafeInteger(amount)) {
        const kind = Number.isFinite(amount) ? 'a fraction or a number of 2^53 or more' : kindOf(amount)
        throw new Invalid(`${id} cannot add ${kind} exactly. Use integers, such as cents.`)
      }
      return [checkKeySize(group), amount]
    },
  }
}

/** Callers and jobs hold cursors with it, so its parts never change. */
function markOf(table: string, id: string, selectors: Selector[]): Hex {
  return fingerprintOf(table, id, ...selectors.map(asWritten)).slice(0, 6)
}

function fingerprintOf(...parts: unknown[]): string {
  const digest = ccf.crypto.digest('SHA-256', ccf.jsonCompatibleToBuf(parts.map(String)))
  return hexOf(digest).slice(0, 16)
}
