import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import type { AuditReport } from '../../verify/verifier'
import { Report } from './service'

function draw(accepted: boolean, hardware: boolean, compared: boolean): string {
  const proposals: AuditReport['proposals'] = [
    {
      id: 'ab',
      actions: ['set_js_app'],
      proposer: { id: 'cd' },
      reason: { title: 'Fix <b>rounding</b>' },
      votes: [{ id: 'ef', side: 'against', basis: 'signed', comment: 'Not before June' }],
    },
  ]
  const empty = { fingerprint: '', problems: [], notes: [], identities: [], code: [], who_can_read: { sections: [] } }
  const evidence = { accepted, hardware, verdict: '', steps: [] }
  const r = { ...empty, accepted, compared, evidence, proposals } as unknown as AuditReport
  return renderToStaticMarkup(createElement(Report, { r }))
}

test.each([
  [false, true, true, 'A check failed'],
  [true, false, true, 'Not confidential: the node is virtual'],
  [true, true, false, 'The identity is not compared'],
  [true, true, true, 'No check failed'],
])('accepted %s, hardware %s, compared %s: the headline is “%s”', (accepted, hardware, compared, headline) => {
  expect(/<h2[^>]*>(.*?)</.exec(draw(accepted, hardware, compared))?.[1]).toBe(headline)
})

test('an audit quotes reasons and comments', () => {
  expect(draw(true, false, true)).toMatch(/<blockquote.*Fix &lt;b&gt;rounding.*<blockquote.*Not before June/)
})
