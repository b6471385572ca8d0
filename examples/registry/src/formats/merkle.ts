// The Merkle tree of RFC 9162, section 2.1: its hashes, and the checks of its proofs.

export type Sha256 = (data: Uint8Array) => Uint8Array

/** A state of the register: the number of its entries, and the hash of all of them. */
export interface TreeHead {
  size: number
  root: Uint8Array
}

export function join(...parts: Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((size, part) => size + part.length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

export const same = (a: Uint8Array, b: Uint8Array) => a.length === b.length && a.every((byte, i) => byte === b[i])

export const leafHash = (sha256: Sha256, entry: Uint8Array) => sha256(join(Uint8Array.of(0), entry))

export const nodeHash = (sha256: Sha256, left: Uint8Array, right: Uint8Array) =>
  sha256(join(Uint8Array.of(1), left, right))

/** The size of the left subtree in a tree of two or more leaves: the largest power of two below `size`. */
export function split(size: number): number {
  let left = 1
  while (2 * left < size) left *= 2
  return left
}

const isCount = (n: number) => Number.isSafeInteger(n) && n >= 0

/** Whether `entry` is at `index` in the tree of `head`. */
export function includes(sha256: Sha256, head: TreeHead, index: number, entry: Uint8Array, path: Uint8Array[]) {
  if (!isCount(index) || !isCount(head.size) || index >= head.size) return false
  const rest = [...path]
  const rootOf = (at: number, size: number): Uint8Array | undefined => {
    if (size === 1) return leafHash(sha256, entry)
    const left = split(size)
    const sibling = rest.pop()
    const below = at < left ? rootOf(at, left) : rootOf(at - left, size - left)
    if (sibling?.length !== 32 || !below) return undefined
    return at < left ? nodeHash(sha256, below, sibling) : nodeHash(sha256, sibling, below)
  }
  const root = rootOf(index, head.size)
  return root !== undefined && rest.length === 0 && same(root, head.root)
}

/** Whether the entries of `older` are the first entries of `newer`, unchanged and in the same order. */
export function isPrefix(sha256: Sha256, older: TreeHead, newer: TreeHead, path: Uint8Array[]) {
  if (!isCount(older.size) || !isCount(newer.size) || older.size > newer.size) return false
  if (older.size === 0) return path.length === 0 && same(older.root, sha256(new Uint8Array()))
  if (path.some(hash => hash.length !== 32)) return false
  const rest = [...path]
  // Returns the roots of the first `from` leaves and of all `to` leaves of a subtree.
  const rootsOf = (from: number, to: number, atStart: boolean): [Uint8Array, Uint8Array] | undefined => {
    if (from === to) {
      const root = atStart ? older.root : rest.pop()
      return root && [root, root]
    }
    const left = split(to)
    const sibling = rest.pop()
    const below = from <= left ? rootsOf(from, left, atStart) : rootsOf(from - left, to - left, false)
    if (!sibling || !below) return undefined
    if (from <= left) return [below[0], nodeHash(sha256, below[1], sibling)]
    return [nodeHash(sha256, sibling, below[0]), nodeHash(sha256, sibling, below[1])]
  }
  const roots = rootsOf(older.size, newer.size, true)
  return roots !== undefined && rest.length === 0 && same(roots[0], older.root) && same(roots[1], newer.root)
}
