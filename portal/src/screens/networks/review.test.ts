import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import type { NewNetwork } from '../../intents'
import { codeMissing, fresh } from './draft'
import { Review } from './review'

const unfolded = (draft: Partial<NewNetwork>, virtual: boolean) =>
  renderToStaticMarkup(createElement(Review, { n: { ...fresh, ...draft }, members: [], virtual })).split('<details>')[0]

test('defaults are folded, and changed options are not', () => {
  expect(unfolded({}, true)).not.toContain('<dl')
  expect(unfolded({ backupEvery: '', ownConstitution: true }, true)).toMatch(/your own.*on request/)
})

test('a founder on hardware reads that the code is not compared', () => {
  expect(unfolded({}, false)).toContain('not compared')
})

test.each([true, false])('the warning about virtual nodes stays if the server reports virtual: %s', virtual => {
  expect(unfolded({}, virtual)).toContain('the operator of the machine can read their data')
})

test('a founder on hardware needs a policy, or chooses to do without', () => {
  expect(codeMissing(fresh, false)).toContain('policy file')
  expect(codeMissing({ ...fresh, policy: { name: 'policy.json', content: '' } }, false)).toBe('')
  expect(codeMissing({ ...fresh, allowUncheckedCode: true }, false)).toBe('')
  expect(codeMissing(fresh, true)).toBe('')
})
