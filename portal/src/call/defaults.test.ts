import { expect, test } from 'vitest'
import fourEyes from '../../../examples/four-eyes/app.json?raw'
import sharedRisk from '../../../examples/shared-risk/app.json?raw'
import { listOf } from '../changes/bundle'
import { adviceOnRefusal, signsByDefault } from './defaults'
import type { Operation } from './openapi'

const signable = { schemes: ['user_cose_sign1'] } as Operation
const [signedOnly] = listOf({ metadata: { endpoints: { '/a': { post: { authn_policies: ['user_cose_sign1'] } } } } })

test.each(Object.entries({ fourEyes, sharedRisk }))('the console calls %s with a certificate', (_, manifest) => {
  const posts = listOf({ metadata: JSON.parse(manifest) }).filter(e => e.method === 'POST')
  expect(posts.length).toBeGreaterThan(5)
  expect(posts.filter(e => signsByDefault(signable, e))).toEqual([])
  expect(adviceOnRefusal(true, posts[0])).toContain('turn the signature off')
})

test('the console signs if an endpoint takes nothing else, or if its policies are unknown', () => {
  expect([signsByDefault(signable, signedOnly), signsByDefault(signable)]).toEqual([true, true])
  expect(adviceOnRefusal(true, signedOnly)).toContain('The application decides')
})
