import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import { Outcome } from './changes'

test('a preview shows the migration, with its warnings first and whose word it is', () => {
  const migration = { changes: ['table offers is new'], warnings: ['table bids is left behind'] }
  const preview = { changes: [], effects: [], lasting: [], migration }
  const html = renderToStaticMarkup(createElement(Outcome, { actions: [], preview, error: null }))
  expect(html).toMatch(/Warning:.*table bids is left behind.*table offers is new.*your browser cannot check it/)
})
