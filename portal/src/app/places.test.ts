import { expect, test } from 'vitest'
import type { Network } from '../api/portal'
import { attention } from '../network/state'
import { sectionsOf } from './places'

const pagesOf = (attached?: Network['attached']) =>
  sectionsOf({ attached } as Network).flatMap(section => section.pages.map(page => page.at))

const missing = (attached: Network['attached']) => pagesOf().filter(page => !pagesOf(attached).includes(page))

test('an attached network has only the pages that the server can fill', () => {
  expect(missing({ hasFiles: true })).toEqual(['requests', 'logs', 'incidents', 'upgrades'])
  expect(missing({ hasFiles: false })).toEqual([
    'requests',
    'ledger',
    'tables',
    'logs',
    'incidents',
    'backups',
    'upgrades',
  ])
})

test('a portal without a server has no settings', () => {
  const pages = sectionsOf({ attached: { hasFiles: false }, personal: true } as Network).map(section => section.name)
  expect(pages).toEqual(['Overview', 'Application', 'Proposals', 'Members', 'Trust', 'Monitoring', 'Recovery'])
})

test('no task leads to a page that an attached network lacks, or promises a replacement', () => {
  const conditions = [{ type: 'JobsFailing', status: 'True', severity: 'Warning', since: '' }]
  const nodes = [{ ordinal: 0, health: 'NeedsReplacement' }]
  const n = { name: 'bank', attached: { hasFiles: true }, status: { conditions, nodes } } as Network
  expect(attention(n).map(task => task.to)).toEqual(['/networks/bank/app'])
})
