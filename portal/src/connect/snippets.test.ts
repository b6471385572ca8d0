// e2e/clients runs the snippets. These are inputs that no honest service sends.
import { expect, test } from 'vitest'
import { firstOf, requestsOf } from './requests'
import { snippets } from './snippets'

const ids = (endpoints: unknown) => requestsOf(endpoints).map(r => r.id)
const header = (name: string, example = '') => ({
  openapi: { parameters: [{ name, in: 'header', required: true, example }] },
})

test('an endpoint that no snippet can call is left out', () => {
  for (const methods of [
    null,
    7,
    { 'get;id': {} },
    { get: header('@file') },
    { post: { authn_policies: ['user_cose_sign1'] } },
  ])
    expect(ids({ '/a': methods })).toEqual(['GET /commit'])
  expect(ids({ '@host/': { get: {} } })).toEqual(['GET /commit'])
})

test('no text of the server adds a line or an invisible character', () => {
  for (const snippet of Object.values(snippets)) {
    const [honest, hostile] = ['a', 'a\r\n\x1b\u202e\u2028\ud800'].map(text =>
      snippet({ origin: 'https://h', policy: true }, requestsOf({ [`/${text}`]: { post: header('x', text) } })[0]!),
    )
    expect(hostile).toMatch(/^[ -~\n\t]*$/)
    expect(hostile!.split('\n').length).toBe(honest!.split('\n').length)
  }
})

test('a path has nothing that curl would expand', () => {
  expect(requestsOf({ '/[1-9]/{id}/}#': { get: {} } })[0]!.target).toBe('/app/%5b1-9%5d/example/%7d%23')
})

test('the first request reads, and needs no values, also among 1,000 endpoints', () => {
  const many = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`/${i}/{id}`, { get: {} }]))
  expect(firstOf(requestsOf({ ...many, '/': { get: {} }, '/all': { delete: {}, get: {} } })).id).toBe('GET /all')
})
