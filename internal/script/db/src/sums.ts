// Sums. A shard's key is the group, SEPARATOR and one byte. Its value is two doubles: the sum and the count.
import type { KeyPart, Page, Sum, Total } from 'synod:db'
import { checkedList, checkMiss } from './bounds'
import { unary } from './checks'
import { type Definition, SUM, type View } from './definition'
import { type Shares, type SumShare, sameShare } from './envelope'
import { Invalid } from './errors'
import { entryOf, FUTURE_SHARD } from './findings'
import { groupKeys, SEPARATOR, spanOfTuple } from './keys'
import { cursorOf, type Query, queryOf, skipPast } from './page'
import { isReady, requireReady } from './state'
import { bytesOf, type Hex, hexOf, readSpan, type Write } from './store'
import { decodeTuple, encodeTuple } from './tuple'

/** More shards mean fewer conflicts, but a read visits them all. With 16, a list of sums cost twice as much. */
const SHARDS = 4
/** With this bound on each shard, their total is exact, and a write need not read the others. */
const SHARD_MAX = Math.floor(Number.MAX_SAFE_INTEGER / SHARDS)
const GROUPS_AT_ONCE = 64

type Group = Total & { key: KeyPart[] }

export function openSum(table: Definition, view: View): Sum {
  const map = table.mapOf(view.id)
  const keyed = { map, fields: view.selectors[0].fields }
  return {
    get ready() {
      return isReady(table, view)
    },
    list: unary(options => {
      const query = queryOf(groupKeys, options)
      requireReady(table, view)
      return checkedList(keyed, options, () => listGroups(map, query))
    }),
    get: unary(group => {
      const span = spanOfTuple(encodeTuple(group))
      requireReady(table, view)
      const shards = readSpan(map, span, SHARDS)
      if (shards.length === 0) checkMiss(keyed, group)
      return addUp(shards, 0, shards.length)
    }),
  }
}

function listGroups(map: KvMap, query: Query): Page<Group> {
  const items: Group[] = []
  for (;;) {
    const wanted = Math.min(query.limit - items.length, GROUPS_AT_ONCE) * SHARDS + 1
    const shards = readSpan(map, query, wanted)
    const exhausted = shards.length < wanted
    // A group that begins later may be cut off.
    const whole = exhausted ? shards.length : shards.length - SHARDS
    let group = ''
    let start = 0
    while (start < whole && items.length < query.limit) {
      group = groupOf(shards[start])
      const end = endOfGroup(shards, start, group)
      const { sum, count } = addUp(shards, start, end)
      items.push({ key: decodeTuple(group).parts, sum, count })
      start = end
    }
    if (start === shards.length) return { items, cursor: undefined }
    if (items.length === query.limit) return { items, cursor: cursorOf(group) }
    skipPast(query, groupKeys, group)
  }
}

const groupOf = (shard: KvEntry): Hex => hexOf(shard[0]).slice(0, -4)

/** A binary search, because decoding each key would double the cost. It first tries a group with all shards. */
function endOfGroup(shards: KvEntry[], start: number, group: Hex): number {
  let low = start + 1
  let high = Math.min(start + SHARDS, shards.length)
  for (let probe = high - 1; low < high; probe = (low + high) >> 1) {
    if (groupOf(shards[probe]) === group) low = probe + 1
    else high = probe
  }
  return low
}

function addUp(shards: KvEntry[], start: number, end: number): Total {
  const Doubles = Float64Array // The lookup of a global would be a tenth of this loop.
  let sum = 0
  let count = 0
  for (let i = start; i < end; i++) {
    const numbers = new Doubles(shards[i][1])
    sum += numbers[0]
    count += numbers[1]
  }
  return { sum, count }
}

export class SumTooLarge extends Invalid {
  constructor() {
    super(`A part of a sum would pass ±${SHARD_MAX}, and could lose digits. Use a larger unit.`)
  }
}

/** Does to copies of the shards what a row's rewrite will do to them. Returns about how many bytes it has written. */
export function tryShards(table: Definition, rowKey: ArrayBuffer, before: Shares, after: Shares): number {
  const copies: [ArrayBuffer, ArrayBuffer][] = []
  for (const id in { ...before, ...after }) {
    if (!id.startsWith(SUM) || sameShare(before[id], after[id])) continue
    const copyOf = (key: ArrayBuffer) => entryOf(FUTURE_SHARD + encodeTuple(id), key)
    const get = (key: ArrayBuffer) => table.findings.get(copyOf(key)) ?? table.mapOf(id).get(key)
    const writes: Write[] = []
    planShards(writes, { get } as KvMap, rowKey, before[id] as SumShare, after[id] as SumShare)
    for (const { key, value } of writes) copies.push([copyOf(key), value ?? new ArrayBuffer(16)])
  }
  for (const [key, value] of copies) table.findings.set(key, value)
  return copies.reduce((bytes, [key, value]) => bytes + key.byteLength + value.byteLength, 0)
}

export function planShards(
  writes: Write[],
  map: KvMap,
  rowKey: ArrayBuffer,
  before?: SumShare,
  after?: SumShare,
): void {
  const shard = new Uint8Array(ccf.crypto.digest('SHA-256', rowKey))[0] % SHARDS
  const suffix = `${SEPARATOR}0${shard.toString(16)}`
  if (before && after && before[0] === after[0]) {
    writes.push(changeShard(map, after[0] + suffix, after[1] - before[1], 0))
    return
  }
  if (before) writes.push(changeShard(map, before[0] + suffix, -before[1], -1))
  if (after) writes.push(changeShard(map, after[0] + suffix, after[1], 1))
}

function changeShard(map: KvMap, shard: Hex, amount: number, rows: number): Write {
  const key = bytesOf(shard)
  const value = map.get(key) ?? new ArrayBuffer(16)
  const numbers = new Float64Array(value)
  numbers[0] += amount
  numbers[1] += rows
  if (Math.abs(numbers[0]) > SHARD_MAX) throw new SumTooLarge()
  return { map, key, value: numbers[1] === 0 ? undefined : value }
}
