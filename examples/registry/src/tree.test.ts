import { expect, test } from 'synod:test'
import { hex } from 'kit/app'
import { sha256, utf8 } from './bytes'
import { includes, isPrefix, join, leafHash } from './formats/merkle'
import { addLeaf, consistencyPath, inclusionPath, rootOf } from './tree'

const SIZE = 21
const entry = (index: number) => utf8(`entry ${index}`)
const head = (size: number) => ({ size, root: rootOf(size) })
const flipped = (hash: Uint8Array) => hash.map((byte, i) => (i === 0 ? byte ^ 1 : byte))

/** Fills the tree, and calls `visit` for each index in each earlier size. */
function forAll(most: number, visit: (index: number, size: number) => void): void {
  for (let index = 0; index < most; index++) addLeaf(index, entry(index))
  for (let size = 1; size <= most; size++) for (let index = 0; index < size; index++) visit(index, size)
}

/** A path with one hash changed, left out or added. */
const damaged = (path: Uint8Array[]) => [
  ...path.map((_, at) => path.map((hash, i) => (i === at ? flipped(hash) : hash))),
  ...path.map((_, at) => path.filter((_, i) => i !== at)),
  [...path, rootOf(1)],
  [rootOf(1), ...path],
]

// The values are from Go's golang.org/x/mod/sumdb/tlog: TreeHash, and RecordHash of all ProveRecord and ProveTree.
test("roots and proofs equal those of Go's checksum database", () => {
  const inclusions: Uint8Array[] = []
  const consistencies: Uint8Array[] = []
  forAll(SIZE, (index, size) => {
    inclusions.push(...inclusionPath(index, size))
    consistencies.push(...consistencyPath(index + 1, size))
  })
  expect([0, 1, 2, 7, 21].map(size => hex(rootOf(size)))).toEqual([
    'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
    '773885a613489e24ce2cf76199d6a423f042e4bbf12d7eecee912ef276c65701',
    '5a47662fd8a317d96049a3f9f47c55dc67ca66051baa3683dbb19b2fe09a07b0',
    '98c97f0ba3175cd08b031dd084b9dc4e649b64d1a28e6ea694646503173ab587',
    '4af79aefc15c473e67b2e0c893e2f7bc3d5cc421c7edb9b843b776fdb8406e83',
  ])
  const digestOf = (hashes: Uint8Array[]) => hex(leafHash(sha256, join(...hashes)))
  expect(digestOf(inclusions)).toBe('acf96b458161633f83d553889706eec3e896c2b072767519de09e5092f0cd6ba')
  expect(digestOf(consistencies)).toBe('d0540e6947a65772df3f9f69fc8b2832bb2aa89c3c3ba81fa5c3a3ccd9e4ac85')
})

test('an inclusion proof holds only unchanged, for its entry and its place', () => {
  forAll(9, (index, size) => {
    const [path, tree] = [inclusionPath(index, size), head(size)]
    expect(includes(sha256, tree, index, entry(index), path)).toBe(true)
    expect(includes(sha256, tree, index, entry(99), path)).toBe(false)
    expect(includes(sha256, { size, root: flipped(tree.root) }, index, entry(index), path)).toBe(false)
    for (const other of [index - 1, index + 1, index + 0.5]) {
      expect(includes(sha256, tree, other, entry(index), path)).toBe(false)
    }
    for (const wrong of damaged(path)) expect(includes(sha256, tree, index, entry(index), wrong)).toBe(false)
  })
})

test('a consistency proof holds only unchanged, for its two states', () => {
  forAll(9, (index, size) => {
    const [path, older, newer] = [consistencyPath(index + 1, size), head(index + 1), head(size)]
    expect(isPrefix(sha256, older, newer, path)).toBe(true)
    expect(isPrefix(sha256, newer, older, path)).toBe(older.size === size)
    expect(isPrefix(sha256, { ...older, root: flipped(older.root) }, newer, path)).toBe(false)
    expect(isPrefix(sha256, older, { size, root: flipped(newer.root) }, path)).toBe(false)
    for (const wrong of damaged(path)) expect(isPrefix(sha256, older, newer, wrong)).toBe(false)
  })
  expect(isPrefix(sha256, head(0), head(9), [])).toBe(true)
  expect(isPrefix(sha256, { size: 0, root: rootOf(1) }, head(9), [])).toBe(false)
})
