import * as ccfapp from '@microsoft/ccf-app'
import { badRequest } from './errors'

const pageSize = 50

/**
 * A list for each owner, numbered from 1. A page costs the same however long the lists are, so
 * nobody can make a list unreadable by adding to it.
 */
export function numberedLists<T>(name: string) {
  const lengths = ccfapp.typedKv(`${name}.lengths`, ccfapp.string, ccfapp.json<number>())
  const table = ccfapp.typedKv(name, ccfapp.string, ccfapp.json<T>())
  const key = (owner: string, number: number | string) => JSON.stringify([owner, String(number)])
  return {
    table,
    key,

    /** Returns the number of the new item. */
    add(owner: string, item: T): number {
      const number = (lengths.get(owner) ?? 0) + 1
      table.set(key(owner, number), item)
      lengths.set(owner, number)
      return number
    },

    /** The newest items below the number `before` of a query. `next` is the `before` of the next page. */
    page(owner: string, before: string | undefined): { items: { number: number; item: T }[]; next?: number } {
      if (before !== undefined && !/^\d{1,15}$/.test(before)) throw badRequest('"before" must be a whole number.')
      const last = Math.min(Number(before ?? Infinity) - 1, lengths.get(owner) ?? 0)
      const first = Math.max(1, last - pageSize + 1)
      const items: { number: number; item: T }[] = []
      for (let number = last; number >= first; number--) items.push({ number, item: table.get(key(owner, number))! })
      return { items, next: first > 1 ? first : undefined }
    },
  }
}
