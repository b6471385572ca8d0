import { table } from 'synod:db'
import { ccf } from '@microsoft/ccf-app/global'
import { badRequest } from './errors'

const pageSize = 50

/** An item's number, or its text from a path. */
type Place = number | string

/** Makes a counter of 0.3.0's templates unreadable. After a rollback, its old value would let them overwrite rows. */
export const retireCounter = (map: string, key: string) => ccf.kv[map].set(ccf.strToBuf(key), ccf.strToBuf('retired'))

/** A list for each owner, numbered from 1. `counters` and `spell` say how 0.3.0 stored lengths and numbers. */
export function numberedLists<T>(name: string, counters = `${name}.lengths`, spell: (n: Place) => unknown = String) {
  const keyOf = (owner: string, number: Place) => JSON.stringify([owner, spell(number)])
  const rows = table<{ key: string; item: T }>(name, {
    textKey: row => row.key,
    sums: { lengths: { by: row => JSON.parse(row.key)[0], of: () => 1 } },
    upgrade: { 0: (item, key) => ({ key, item }) },
  })
  return {
    get: (owner: string, number: Place) => rows.get(keyOf(owner, number))?.item,
    writtenAt: (owner: string, number: Place) => rows.writtenAt(keyOf(owner, number)),

    length(owner: string): number {
      let length = rows.sums.lengths.ready ? rows.sums.lengths.get(owner).count : 0
      if (!rows.has(keyOf(owner, length + 1))) return length
      // The sum waits for its job, or lacks what 0.3.0 has stored. The numbers have no gaps, so a binary search finds the last.
      for (let step = 2 ** 31; step >= 1; step /= 2) {
        if (rows.has(keyOf(owner, length + step))) length += step
      }
      return length
    },

    /** Returns the number of the new item. */
    add(owner: string, item: T): number {
      const number = this.length(owner) + 1
      rows.insert({ key: keyOf(owner, number), item })
      retireCounter(counters, owner)
      return number
    },

    /** The newest items below the number `before` of a query. `next` is the `before` of the next page. */
    page(owner: string, before: string | undefined): { items: { number: number; item: T }[]; next?: number } {
      if (before !== undefined && !/^\d{1,15}$/.test(before)) throw badRequest('"before" must be a whole number.')
      const last = Math.min(Number(before ?? Infinity) - 1, this.length(owner))
      const first = Math.max(1, last - pageSize + 1)
      const items: { number: number; item: T }[] = []
      for (let number = last; number >= first; number--) items.push({ number, item: this.get(owner, number)! })
      return { items, next: first > 1 ? first : undefined }
    },
  }
}
