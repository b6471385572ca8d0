import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import type { NewNetwork } from '../../intents'
import { fresh } from './draft'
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
