import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import { MarginsView } from './margins'

const now = { votes: 0, shares: 1, threshold: 1, participants: 2 }
const warnings = ['One lost key can end', 'One recovery share is enough', 'Another member is named']

test.each([
  ['no change', undefined, warnings],
  ['a change that makes nothing worse', now, [warnings[2]]],
  ['one spare key less', { ...now, shares: 0 }, [warnings[0], warnings[2]]],
  ['one more holder', { ...now, participants: 3 }, [warnings[1], warnings[2]]],
])('the warnings of %s', (_, after, want) => {
  const data = { now, after, warnings, lines: ['After this change'] }
  const shown = renderToStaticMarkup(createElement(MarginsView, { q: { data } } as never))
  expect(warnings.filter(text => shown.includes(text))).toEqual(want)
})
