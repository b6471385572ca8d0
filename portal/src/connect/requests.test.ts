import { expect, test } from 'vitest'
import sharedRisk from '../../../examples/shared-risk/app.json?raw'
import template from '../../../internal/script/scaffold/templates/ts/app.json.tmpl?raw'
import { requestsOf } from './requests'

const needs = (name: string, place: string, example: string) => ({
  get: { openapi: { parameters: [{ name, in: place, required: true, example }] } },
})

test.each(['/../node/x', '/%2E./node/x', '/{id}/node/x'])('no request leaves the application: %s', path => {
  expect(requestsOf({ [path]: needs('id', 'path', '..') }).map(r => r.id)).toEqual(['GET /commit'])
})

test.each(['X-Synod-Wait', 'x-synod-consistency', 'Host', 'Content-Length'])(
  'the server cannot set the header %s',
  name => expect(requestsOf({ '/a': needs(name, 'header', 'none') })[0]).toMatchObject({ id: 'GET /a', headers: [] }),
)

test('an example’s endpoint gets the header that it needs', () => {
  const request = requestsOf(JSON.parse(sharedRisk).endpoints).find(r => r.id === 'POST /openings')
  expect(request?.headers).toContainEqual(['x-synod-consistency', 'linearizable'])
})

test('the template of app init gets the body that it needs, and reads the same note', () => {
  const [put, get] = requestsOf(JSON.parse(template).endpoints)
  expect(put).toMatchObject({ method: 'PUT', target: get!.target, body: '{"text":"Hello"}' })
})

test('the endpoints of jobs are no examples', () => {
  const endpoints = { '/synod/jobs': { GET: { openapi: { 'x-synod-jobs': true } } }, '/tickets': { GET: {} } }
  expect(requestsOf(endpoints).map(r => r.id)).toEqual(['GET /tickets', 'GET /commit'])
})
