import { expect, test } from 'vitest'
import { endpointChanges, fileChanges, proposedApp } from './screens/app_changes'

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
  expect(change).toMatchObject({ kind: 'Changed', opened: true })
  expect(change!.after).toContain('anybody')
  expect(endpointChanges(app('app.js', p), app('app.js', ['user_cert']))[0]!.opened).toBe(false)
})

test('all of several policies', () => {
  const [change] = endpointChanges(proposedApp({}), app('app.js', [{ all_of: ['user_cert', 'jwt'] }]))
  expect(change).toMatchObject({ kind: 'Added', before: '', opened: false })
  expect(change!.after).toContain('users with a certificate and users with a token')
})

test.each([['any_cert'], [{ all_of: ['no_auth'] }]])('the policy %j lets anybody in', p => {
  expect(endpointChanges(proposedApp({}), app('app.js', [p]))[0]!.opened).toBe(true)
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
