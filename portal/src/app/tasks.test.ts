import { expect, test } from 'vitest'
import type { Network } from '../api/portal'
import { sectionsOf } from './places'
import { isUrgent } from './tasks'

const having = (condition: object) => ({ status: { conditions: [{ status: 'True', ...condition }] } })

test.each([
  [{}, []],
  [{ operation: { kind: 'backup' } }, []],
  [{ operation: { kind: 'recover' } }, ['Recovery']],
  [{ operation: { kind: 'upgrade' } }, ['Upgrades']],
  [having({ type: 'UpgradeAvailable', severity: 'Info' }), ['Upgrades']],
  [having({ type: 'WaitingForMembers', severity: 'Warning', reason: 'RecoveryShares' }), ['Recovery']],
  [having({ type: 'Available', status: 'False', severity: 'Error', reason: 'QuorumLost' }), ['Nodes', 'Recovery']],
])('with %j, the side bar adds %j', (state, want) => {
  const n = { name: 'bank', status: {}, ...state } as Network
  const tabs = sectionsOf(n).flatMap(s => s.pages.slice(1))
  expect(tabs.filter(p => isUrgent(n, p.at)).map(p => p.name)).toEqual(want)
})
