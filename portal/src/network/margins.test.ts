// The reports are real: a test of internal/consortium/margins compares them with what it makes.
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import reports from '../../../internal/consortium/margins/testdata/reports.json'
import { MarginsView } from './margins'

const [AFTER, LOST_KEY, ONE_SHARE] = ['After this change', 'One lost key can end', 'One recovery share is enough']

test.each<[keyof typeof reports, string[]]>([
  ['no change', ['The network survives', LOST_KEY, ONE_SHARE]],
  ['nothing worse', [AFTER]],
  ['one spare key less', [AFTER, LOST_KEY]],
  ['one more holder', [AFTER, ONE_SHARE]],
  ['a namesake', [AFTER, 'Another member is named']],
  ['no spare key until the new member joins', [AFTER, 'Until West has joined']],
  ['an unknown constitution', [AFTER, 'The constitution is not recognised']],
])('the margins with %s', (name, want) => {
  const data = reports[name]
  const markup = renderToStaticMarkup(createElement(MarginsView, { q: { data } } as never))
  const shown = [...data.lines, ...data.warnings].filter(text => markup.includes(text))
  expect(shown).toEqual(want.map(start => expect.stringMatching(`^${start}`)))
})
