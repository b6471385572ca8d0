// The rows of a history, and the versions of the application that it deploys.
import * as current from 'synod:db'
import type { Parts } from './lists'
import { below, oneOf, sometimes } from './random'

export interface Row {
  shop: string
  id: number
  /** Always equal to id. */
  alias: number
  /** Equal to id in most rows. */
  twin: number
  day?: number | null
  tags: Parts[]
  serial: number
  price: { minor: number }
  /** Most rows lack it, and some code has a default for it. */
  rank?: number
  /** How often the schema has run on the row. */
  checked: number
  /** Each version renames this field. */
  [note: `note${number}`]: unknown
}

export const randomTag = (): Parts => Array.from({ length: below(3) }, () => oneOf(['a', 'a\0', -1.5, 256, true]))

export function randomRow(version: number): Row {
  const id = below(6)
  return {
    shop: oneOf(['', 'a', 'a\0']),
    id,
    alias: id,
    twin: below(6) === 0 ? id + 10 : id,
    day: oneOf([undefined, null, -1, 0, 1, 2, 3, 4, 5, 256]),
    tags: Array.from({ length: below(3) }, randomTag),
    serial: below(40),
    price: { minor: below(21) - 10 },
    checked: 0,
    ...(below(4) === 0 && { rank: 7 }),
    [`note${version}`]: 'x',
  }
}

export type Selector = string[] | ((row: Row) => unknown)

export interface View {
  key?: Selector
  keys?: (row: Row) => Parts[]
  unique?: boolean
  by?: Selector
  of?: string | ((row: Row) => number)
}

/** One that takes the constant can change its meaning while its text stays. */
export type Variant = (constant: number) => View

const serials: Variant[] = [
  () => ({ key: ['serial'] }),
  () => ({ key: ['serial'], unique: true }),
  () => ({ key: ['shop', 'day'], unique: true }),
  () => ({ key: r => r.serial, unique: true }),
  () => ({ key: renamed => renamed.serial, unique: true }),
  constant => ({ key: r => r.serial % (20 + constant), unique: true }),
]

const totals: Variant[] = [
  () => ({ by: ['shop'], of: 'price.minor' }),
  () => ({ by: ['shop', 'day'], of: 'price.minor' }),
  () => ({ by: [], of: 'serial' }),
  () => ({ by: ['shop'], of: 'day' }), // Some rows have no day.
  constant => ({ by: ['shop'], of: r => r.price.minor * (r.id === 3 ? constant : 1) }),
  constant => ({ by: r => (r.serial < 15 * constant ? r.shop : undefined), of: r => r.price.minor }),
  () => ({ by: ['rank'], of: 'serial' }),
  () => ({ by: r => r.tags[0], of: r => r.price.minor }),
]

const lookups: Variant[] = [
  () => ({ key: ['shop', 'day'] }),
  () => ({ key: ['price.minor'] }),
  () => ({ key: ['shop', 'rank'] }),
  () => ({ key: r => r.rank }),
  () => ({ keys: r => r.tags }),
  constant => ({ keys: r => r.tags.slice(0, constant) }),
  constant => ({ key: r => [r.shop, r.price.minor + (r.id === 2 ? constant : 0)] }),
]

export const variants: Record<string, Variant[]> = {
  'by.serial': serials,
  'by.number': serials,
  'by.lookup': lookups,
  'sums.total': totals,
  'sums.amount': totals,
}

const NEW_NAMES = [
  ['by.serial', 'by.number'],
  ['by.number', 'by.serial'],
  ['sums.total', 'sums.amount'],
  ['sums.amount', 'sums.total'],
]

const selectorsOf = ({ key, keys, by, of }: View) => [key, keys, by, of].filter(given => given !== undefined)
export const isFunction = (selector: unknown) => typeof selector === 'function'
export const usesFunction = (variant: Variant) => selectorsOf(variant(1)).some(isFunction)
export const usesRank = (variant: Variant) => selectorsOf(variant(1)).flat().includes('rank')

/** The first four give each row the key that it has. The last changes all keys, and the other two some. */
export const keys: Selector[] = [
  ['shop', 'id'],
  ['shop', 'alias'],
  r => [r.shop, r.id],
  renamed => [renamed.shop, renamed.id],
  ['shop', 'twin'],
  r => [r.shop, r.twin],
  r => [r.shop, r.id + 100],
]
export const textKey = (r: Row) => `${r.shop}/${r.id}`

/** Variants of the latest upgrade. They share one text, as helpers do. */
const upgrades = {
  honest: (row: Row) => row,
  dearer: (row: Row) => ({ ...row, price: { minor: row.price.minor + 7 } }),
  merging: (row: Row) => ({ ...row, serial: row.serial - (row.serial % 3) }),
  misspelt: (row: Row, version: number) => ({ ...row, [`note${version}`]: row.id % 2 === 0 ? 'x' : undefined }),
  moving: (row: Row) => ({ ...row, shop: row.id === 4 ? 'b' : row.shop }),
  throwing(row: Row) {
    if (row.id % 4 === 3) throw new RangeError('The upgrade has a fault.')
    return row
  },
}

export interface Code {
  digest: string
  /** The digest of the module that declares the table. */
  module: string
  /** Whether it has the module of release 0.6.0. */
  released: boolean
  key: Selector
  version: number
  /** The lowest version for which it has an upgrade, apart from that of plain JSON. */
  oldest: number
  upgrade: keyof typeof upgrades
  constant: number
  hasDefault: boolean
  views: Record<string, Variant>
}

export function upgradeFrom(code: Code, version: number, old: Row): Row {
  if (version === 0) return { ...old, tags: [] }
  const { [`note${version}` as const]: note, ...rest } = old
  const price = { minor: old.price.minor + 1 }
  const row = { ...rest, price, [`note${version + 1}`]: note } as Row
  return version + 1 === code.version ? upgrades[code.upgrade](row, code.version) : row
}

/** Each version has another default, so a row shows which one it has got. */
export const withDefault = (row: Row, version: number): Row => ({ ...row, rank: row.rank ?? version })

export const hasUpgradesFrom = (code: Code, version: number) => Math.max(version, 1) >= code.oldest

export const isValid = (code: Code, row: Row) => typeof row[`note${code.version}`] === 'string'

/** The schema changes its own output, so it shows if the job stores that. */
export const parsed = (row: Row): Row => ({ ...row, checked: row.checked + 1 })

export function hasFunctions({ key, views }: Code): boolean {
  return [key, ...Object.values(views).flatMap(variant => selectorsOf(variant(1)))].some(isFunction)
}

let deployments = 0

export function changed(code: Code, changes: Partial<Code>): Code {
  deployments++
  return { ...code, released: false, digest: `code ${deployments}`, module: `module ${deployments}`, ...changes }
}

export function firstCode(key: Selector): Code {
  const views = { 'by.serial': oneOf(serials), 'by.lookup': oneOf(lookups), 'sums.total': totals[0] }
  const digests = { digest: 'first', module: 'first', released: false }
  return { ...digests, key, version: 1, oldest: 1, upgrade: 'honest', constant: 1, hasDefault: false, views }
}

export function randomChange(code: Code): Code {
  const upgrade = oneOf(Object.keys(upgrades)) as Code['upgrade']
  const small = below(8)
  if (small === 0) return changed(code, { hasDefault: !code.hasDefault })
  if (small === 1) return changed(code, { module: code.module })
  const dice = below(100)
  if (dice < 22) return changed(code, { version: code.version + 1, upgrade })
  if (dice < 36) return changed(code, { upgrade })
  if (dice < 40) return changed(code, { oldest: 1 + below(code.version) })
  if (dice < 54) return changed(code, { constant: 3 - code.constant })
  if (dice < 64 && code.key !== textKey) return changed(code, { key: oneOf(keys) })
  if (dice < 72) return releasedLike(code)
  return changed(code, { views: dice < 78 ? renamed(code.views) : redefined(code.views) })
}

export function describe(code: Code): string {
  const views = Object.entries(code.views).map(([id, variant]) => `${id} ${variants[id].indexOf(variant)}`)
  return JSON.stringify({ ...code, key: String(code.key), views })
}

function renamed(views: Code['views']): Code['views'] {
  const [from, to] = oneOf(NEW_NAMES)
  const { [from]: variant, ...rest } = views
  return variant ? { ...rest, [to]: variant } : views
}

function redefined(views: Code['views']): Code['views'] {
  const id = oneOf(Object.keys(variants))
  const { [id]: _, ...rest } = views
  return sometimes(rest) ?? { ...rest, [id]: oneOf(variants[id]) }
}

/** A rollback to a bundle of 0.6.0, or a deployment of one. That release has no defaults. */
function releasedLike(code: Code): Code {
  return changed(code, { released: true, version: code.version + below(2), hasDefault: false })
}

// biome-ignore lint/suspicious/noExplicitAny: The declarations are computed, and some calls are wrong on purpose.
export type Untyped = any

/** The Go test adds this module to the bundle. */
declare const released: Untyped

export function deploy(name: string, code: Code): Untyped {
  const db = code.released ? released : current
  const options: Untyped = { version: code.version, indexes: {}, sums: {}, upgrade: {} }
  options[code.key === textKey ? 'textKey' : 'key'] = code.key
  options.schema = (row: Row) => {
    if (!isValid(code, row)) throw new db.Invalid('The note is missing.')
    return parsed(row)
  }
  if (code.key === textKey) options.upgrade[0] = (old: Row) => upgradeFrom(code, 0, old)
  for (let version = code.oldest; version < code.version; version++) {
    options.upgrade[version] = (old: Row) => upgradeFrom(code, version, old)
  }
  for (const [id, variant] of Object.entries(code.views)) {
    const [kind, view] = id.split('.')
    options[kind === 'by' ? 'indexes' : 'sums'][view] = variant(code.constant)
  }
  if (code.hasDefault) options.defaults = { rank: code.version }
  if (!code.released) db.__noteModule(code.module)
  db.__noteCode(code.digest)
  return db.table(name, options)
}
