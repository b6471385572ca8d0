import { afterEach, expect, test, vi } from 'vitest'
import { currentApp } from './app_changes'
import { bundleOf, currentBundle } from './bundle'

vi.stubGlobal('localStorage', { getItem: () => null })
afterEach(() => vi.restoreAllMocks())

// serve plays a node. version returns the name of the one module that it has at each request.
function serve(inline: boolean, version: () => string) {
  vi.spyOn(globalThis, 'fetch').mockImplementation(async input => {
    const { pathname, searchParams } = new URL(String(input), 'https://portal.test')
    const name = version()
    const endpoints = { '/a': { GET: { js_module: name, js_function: 'f' } } }
    const modules = inline && searchParams.get('modules') === 'true' ? { [name]: `// ${name}` } : undefined
    if (pathname.endsWith('-app')) return Response.json({ endpoints, modules })
    if (pathname.endsWith('-modules')) return Response.json({ value: [{ moduleName: name }] })
    return pathname.endsWith(encodeURIComponent(name)) ? new Response(`// ${name}`) : new Response('', { status: 404 })
  })
}

test('an application that is replaced after each request is read as one version', async () => {
  let requests = 0
  serve(true, () => `/v${++requests}.js`)
  expect(await currentBundle('bank')).toMatchObject({
    modules: { '/v1.js': '// /v1.js' },
    list: [{ handler: 'v1.js#f' }],
  })
  expect((await currentApp('bank')).files).toEqual({ 'v2.js': '// /v2.js' })
})

test('the modules of a very large application are read one by one', async () => {
  serve(false, () => '/a b.js')
  expect((await currentBundle('bank')).modules).toEqual({ '/a b.js': '// /a b.js' })
})

test('rows that nodes do not use hide none that run', async () => {
  const endpoints = { '/a': { GET: { authn_policies: ['no_auth'] }, get: { authn_policies: ['user_cert'] } } }
  const modules = { '/a.js': 'runs', 'a.js': 'unused' }
  vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json({ endpoints, modules }))
  expect(await currentApp('bank')).toMatchObject({ endpoints: { 'GET /a': { open: true } }, files: { 'a.js': 'runs' } })
})

const metadata = { endpoints: { '/a': { get: {} } } }
const modules = [{ name: 'a.js', module: '' }]

test.each([
  null,
  false,
  '',
  [[]],
  { actions: [null] },
  { metadata: null, modules },
  { metadata: { endpoints: { '/a': null } }, modules },
  { metadata: { endpoints: { '/a': { get: null } } }, modules },
  { metadata: { endpoints: { '/a': { get: { authn_policies: 'jwt' } } } }, modules },
  { metadata, modules: [null] },
  { metadata, modules: [{ name: 1, module: '' }] },
])('a file with %j is called no bundle', file => {
  expect(() => bundleOf(file)).toThrow('The file is not a bundle')
})

test('a bundle is read alone, and from a proposal', () => {
  const bundle = { metadata, modules }
  expect([bundleOf(bundle), bundleOf({ actions: [{ args: { bundle } }] })]).toEqual([bundle, bundle])
})
