import { expect, test } from 'vitest'
import { setAudience } from '../application/audience'
import { audienceTasks } from './token_tasks'

const fetched = { autoRefresh: true, caCertBundleName: 'roots' }

test('only an issuer without an audience is a task', () => {
  const issuers = { 'https://a': fetched, 'https://b': { ...fetched, audiences: ['*'] } }
  expect(audienceTasks('bank', { issuers })).toMatchObject([
    { text: expect.stringContaining('https://a'), action: 'Propose an audience', to: '/networks/bank/access' },
  ])
})

test('the proposal keeps the source of the keys', () => {
  expect(setAudience('https://a', fetched, ' notes ')).toEqual({
    name: 'set_jwt_issuer',
    args: { issuer: 'https://a', audiences: ['notes'], auto_refresh: true, ca_cert_bundle_name: 'roots' },
  })
})
