import { expect, test } from 'vitest'
import { utf8 } from '../crypto/bytes'
import { indented, readable } from '../ui/data'
import { callOf, operationsOf } from './openapi'
import { signMessage } from './signed'

const tree = { $ref: '#/components/schemas/Tree' }
const all = operationsOf({
  components: {
    schemas: { Tree: { properties: { size: { type: 'integer' }, parts: { type: 'array', items: tree } } } },
  },
  paths: {
    '/app/commit': { get: { parameters: [null, 3, { name: {} }], security: 'x', summary: {} } },
    '/gov/members': { get: {} },
    '/app/none': null,
    '/app/trees/{id}': {
      parameters: [{ name: 'id', in: 'path' }],
      put: {
        parameters: [
          { name: 'id', in: 'path', example: 7 },
          { name: 'q', in: 'query' },
        ],
        requestBody: { content: { 'application/json': { schema: tree } } },
      },
    },
  },
})
const put = all[0]!
const form = { values: ['../gov?', 'a&b=ü'], query: 'x=1=2\r\n', headers: '', body: '' }

test('forms come from any document, and only for the application', () => {
  expect(all.map(o => o.id)).toEqual(['PUT /trees/{id}', 'GET /commit'])
  expect(put.parameters.map(p => p.example)).toEqual(['7', ''])
  expect(JSON.parse(put.body!.example)).toEqual({ size: 0, parts: [null] })
})

test('parameter values are escaped in the request', () => {
  expect(callOf(put, form).target).toBe('/app/trees/..%2Fgov%3F?q=a%26b%3D%C3%BC&x=1%3D2')
  expect(() => callOf(put, { ...form, values: [] })).toThrow('needs a value for id')
  expect(() => callOf(put, { ...form, headers: 'a b: c' })).toThrow('Invalid name')
})

test('the console signs no governance message', async () => {
  const vote = { prefix: 'ccf.gov.msg', type: 'ballot', createdAt: 1, payload: utf8('') }
  await expect(signMessage({} as CryptoKey, 'id', vote)).rejects.toThrow('no governance messages')
})

test('data is shown unchanged', () => {
  expect(indented('{"n":9007199254740993}')).toBe('{"n":9007199254740993}')
  expect(readable(Uint8Array.of(1, 255))).toBe('hex:01ff')
  expect(readable(utf8('aü').slice(0, 2), true)).toBe('a')
})
