// The Merkle tree over all statements (RFC 9162). The table has the hash of each complete subtree. So a new leaf,
// a root and a proof each need a number of reads that grows with the logarithm of the size.
import * as ccfapp from '@microsoft/ccf-app'
import { buffer, sha256 } from './bytes'
import { leafHash, nodeHash, split } from './formats/merkle'

const subtrees = () => ccfapp.typedKv('public:registry.tree', ccfapp.string, ccfapp.arrayBuffer)

/** Adds the leaf with the next index. */
export function addLeaf(index: number, entry: Uint8Array): void {
  const end = index + 1
  let hash = leafHash(sha256, entry)
  for (let width = 1; ; width *= 2) {
    subtrees().set(`${end - width}+${width}`, buffer(hash))
    if (end % (2 * width) !== 0) return
    hash = nodeHash(sha256, hashOf(end - 2 * width, width), hash)
  }
}

function hashOf(start: number, size: number): Uint8Array {
  const stored = subtrees().get(`${start}+${size}`)
  if (stored) return new Uint8Array(stored)
  if (size === 1) throw new Error(`the tree has no leaf ${start}`)
  const left = split(size)
  return nodeHash(sha256, hashOf(start, left), hashOf(start + left, size - left))
}

/** The root of the first `size` leaves. */
export const rootOf = (size: number) => (size === 0 ? sha256(new Uint8Array()) : hashOf(0, size))

/** RFC 9162, section 2.1.3.1. */
export function inclusionPath(index: number, size: number, start = 0): Uint8Array[] {
  if (size === 1) return []
  const left = split(size)
  return index < left
    ? [...inclusionPath(index, left, start), hashOf(start + left, size - left)]
    : [...inclusionPath(index - left, size - left, start + left), hashOf(start, left)]
}

/** RFC 9162, section 2.1.4.1. */
export function consistencyPath(from: number, to: number, start = 0): Uint8Array[] {
  if (from === 0) return []
  if (from === to) return start === 0 ? [] : [hashOf(start, to)]
  const left = split(to)
  return from <= left
    ? [...consistencyPath(from, left, start), hashOf(start + left, to - left)]
    : [...consistencyPath(from - left, to - left, start + left), hashOf(start, left)]
}
