import { beforeEach, expect, test, vi } from 'vitest'
import { queries } from '../api/live'
import { findRollback, modulesDigest, rollbackTitle } from './rollback'

const { versions, prove } = vi.hoisted(() => ({ versions: vi.fn(), prove: vi.fn() }))
vi.mock('../api/application', () => ({ versions }))
vi.mock('../crypto/db', () => ({ pin: async () => ({ certificate: 'pinned' }) }))
vi.mock('../verify/entry', () => ({ fetchEntry: async () => ({}), prove }))

const bundleWith = (module: string, policy = 'user_cert') => ({
  metadata: { endpoints: { '/a': { get: { js_module: 'a.js', authn_policies: [policy] } } } },
  modules: [{ name: 'a.js', module }],
})
const first = bundleWith('first')
const decoded = {
  tables: [
    { name: 'public:ccf.gov.endpoints', writes: [{ key: 'GET /a' }] },
    { name: 'public:ccf.gov.modules', writes: [{ key: '/a.js' }] },
  ],
  texts: [['{"forwarding_required":"always","authn_policies":["user_cert"],"js_module":"/a.js"}'], ['first']],
}

// find lets the managed service say that the versions with the digest "same" have the modules of the bundle.
async function find(bundle: typeof first, digests = ['other', 'same']) {
  const modules = await modulesDigest(bundle)
  const list = digests.map((digest, i) => {
    const number = digests.length - i
    return { number, tx: `2.${number}`, endpoints: 1, digest, modules: digest === 'same' ? modules : '' }
  })
  versions.mockResolvedValue({ versions: list })
  return findRollback('bank', bundle, new AbortController().signal)
}

beforeEach(() => {
  queries.clear()
  prove.mockResolvedValue({ decoded })
})

test('an earlier version is recognised, and the present one is no rollback', async () => {
  expect(rollbackTitle((await find(first))!)).toBe('Roll the application back to version 1')
  expect(await find(first, ['other', 'same', 'other', 'same'])).toEqual({ numbers: [1, 3], tx: '2.3' })
  expect(await find(first, ['same', 'other', 'same'])).toBeUndefined()
})

test('the managed service cannot pass another bundle off as an earlier version', async () => {
  const withMore = { ...first, modules: [...first.modules, { name: 'b.js', module: '' }] }
  for (const bundle of [bundleWith('other'), bundleWith('first\n'), bundleWith('first', 'no_auth'), withMore])
    expect(await find(bundle)).toBeUndefined()
})

test('without a receipt, nothing is called a rollback', async () => {
  prove.mockRejectedValue(new Error('not signed'))
  queries.setQueryDefaults(['proven entry'], { retry: false })
  await expect(find(first)).rejects.toThrow('not signed')
})
