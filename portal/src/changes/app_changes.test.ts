import { expect, test } from 'vitest'
import { endpointChanges, proposedApp, type App } from './app_changes'
import { changedTexts } from './source'

const fileChanges = (before: App, after: App) => changedTexts(before.files, after.files).map(f => f.name)

const app = (module: string, policies: unknown[], text = 'x') =>
  proposedApp({
    metadata: {
      endpoints: { '/a': { get: { js_module: module, js_function: 'f', mode: 'readonly', authn_policies: policies } } },
    },
    modules: [{ name: module, module: text }],
  })

test('a file is the same with and without a slash', () => {
  const [before, after] = [app('/app.js', ['user_cert']), app('app.js', ['user_cert'])]
  expect(endpointChanges(before, after)).toEqual([])
  expect(fileChanges(before, after)).toEqual([])
  expect(fileChanges(before, app('app.js', ['user_cert'], 'y'))).toEqual(['app.js'])
})

test.each([[[]], [['no_auth']], [['jwt', 'no_auth']]])('an endpoint with the policies %j is open to anybody', p => {
  const [change] = endpointChanges(app('app.js', ['user_cert']), app('app.js', p))
  expect(change).toMatchObject({ kind: 'Changed' })
  expect(app('app.js', p).endpoints['GET /a']!.open).toBe(true)
  expect(change!.after).toContain('anybody')
  expect(app('app.js', ['user_cert']).endpoints['GET /a']!.open).toBe(false)
})

test('all_of with user_cert and jwt is not open to anybody', () => {
  const [change] = endpointChanges(proposedApp({}), app('app.js', [{ all_of: ['user_cert', 'jwt'] }]))
  expect(change).toMatchObject({ kind: 'Added', before: '' })
  expect(app('app.js', [{ all_of: ['user_cert', 'jwt'] }]).endpoints['GET /a']!.open).toBe(false)
  expect(change!.after).toContain('users with a certificate and users with a token')
})

test.each([['any_cert'], [{ all_of: ['no_auth'] }]])('the policy %j lets anybody in', p => {
  expect(app('app.js', [p]).endpoints['GET /a']!.open).toBe(true)
})

test.each(['/app.js', '//app.js'])('an unchanged copy named %s hides no change', name => {
  const after = proposedApp({
    modules: [
      { name: 'app.js', module: 'changed' },
      { name, module: 'x' },
    ],
  })
  expect(fileChanges(app('app.js', []), after).map(f => after.files[f])).toContain('changed')
})

test('a change of forwarding is a change, and a name that nodes ignore is no policy', () => {
  const one = (e: object) => proposedApp({ metadata: { endpoints: { '/a': { get: e } } } })
  expect(endpointChanges(one({}), one({ forwarding_required: 'never' }))[0]!.after).toContain('"never"')
  expect(one({ authnPolicies: ['user_cert'] }).endpoints['GET /a']!.open).toBe(true)
})

test('voters see a new origin', () => {
  const one = (openapi: unknown) => proposedApp({ metadata: { endpoints: { '/a': { get: { openapi } } } } })
  const [change] = endpointChanges(one(null), one({ 'x-synod-cors': { origins: ['https://a.example'] } }))
  expect(change!.after).toContain('https://a.example')
})
