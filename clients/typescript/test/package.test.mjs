import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'

const read = name => readFileSync(new URL(name, import.meta.url), 'utf8')

test("the package.json at the repository's root describes the same package", () => {
  const own = JSON.parse(read('../package.json'))
  const root = JSON.parse(read('../../../package.json').replaceAll('./clients/typescript/', './'))
  for (const field of ['name', 'version', 'engines', 'exports', 'dependencies', 'devDependencies']) {
    assert.deepEqual(root[field], own[field], field)
  }
  // These would change how Node.js and bundlers read the other scripts of the repository.
  for (const field of ['type', 'sideEffects', 'browser', 'imports', 'workspaces'])
    assert.equal(root[field], undefined, field)
})
