// Refuses the bounds that cannot be meant, where keys are lists of fields.
//
// All texts sort before all numbers, so a bound of another type would select every row or none. The stored keys
// tell the types. The spans that are read for this are normally empty, so they cause no conflicts.
import type { Key, ListOptions, Page } from 'synod:db'
import { kindOf } from './checks'
import { Invalid } from './errors'
import { type Hex, readSpan } from './store'
import { encodeTuple, JSON_TYPES, typesLike } from './tuple'

/** A map whose keys begin with a tuple. */
export interface Keyed {
  map: KvMap
  fields: string[] | undefined
}

export function checkedList<Item>(keyed: Keyed, options: ListOptions | undefined, list: () => Page<Item>): Page<Item> {
  const page = list()
  if (!keyed.fields || !options) return page
  const { prefix, from, to } = options
  if (prefix === undefined && 'prefix' in options) {
    throw new Invalid('The prefix is undefined. To list all rows, leave the option out.')
  }
  const shared = prefix === undefined ? [] : partsOf(keyed.fields, prefix)
  if (page.items.length === 0) checkEqual(keyed, shared)
  if (from !== undefined) checkOrdered(keyed, partsOf(keyed.fields, from), shared.length)
  if (to !== undefined) checkOrdered(keyed, partsOf(keyed.fields, to), shared.length)
  return page
}

/** Call it when a whole key has found nothing. */
export function checkMiss(keyed: Keyed, key: Key): void {
  if (!keyed.fields) return
  const parts = partsOf(keyed.fields, key)
  if (parts.length < keyed.fields.length) throw wrongLength(keyed.fields, parts)
  checkEqual(keyed, parts)
}

function partsOf(fields: string[], key: Key): readonly unknown[] {
  const parts = Array.isArray(key) ? key : [key]
  if (parts.length > fields.length) throw wrongLength(fields, parts)
  return parts
}

function wrongLength(fields: string[], parts: readonly unknown[]): Invalid {
  return new Invalid(`The key has the fields [${fields.join(', ')}], but the tuple has the length ${parts.length}.`)
}

/** Where keys have several types, each type is a fair thing to look for. */
function checkEqual(keyed: Keyed, parts: readonly unknown[]): void {
  let before = ''
  for (const [i, part] of parts.entries()) {
    const encoded = encodeTuple([part])
    const { from, to } = typesLike(encoded)
    if (hasOtherType(keyed, before, encoded) && !hasKey(keyed, before, from, to)) throw wrongType(keyed, i, part)
    before += encoded
  }
}

function checkOrdered(keyed: Keyed, parts: readonly unknown[], first: number): void {
  let before = ''
  for (const [i, part] of parts.entries()) {
    const encoded = encodeTuple([part])
    if (i >= first && hasOtherType(keyed, before, encoded)) throw wrongType(keyed, i, part)
    before += encoded
  }
}

function hasOtherType(keyed: Keyed, before: Hex, part: Hex): boolean {
  const { from, to } = typesLike(part)
  return hasKey(keyed, before, JSON_TYPES.from, from) || hasKey(keyed, before, to, JSON_TYPES.to)
}

function hasKey({ map }: Keyed, before: Hex, from: Hex, to: Hex): boolean {
  return readSpan(map, { from: before + from, to: before + to }, 1).length > 0
}

function wrongType({ fields }: Keyed, i: number, part: unknown): Invalid {
  return new Invalid(`"${fields?.[i]}" is given as ${kindOf(part)}, but stored rows have another type. Convert it.`)
}
