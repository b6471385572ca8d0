import { expect, test } from 'vitest'
import type * as api from '../../api/portal'
import { hasOnlyCopy } from './nodes'

test.each([
  ['the only copy', 'Ok', 'Missing', 50, true],
  ['a dead node', 'Unknown', 'Missing', 50, false],
  ['others are fetching', 'Ok', 'Fetching', 50, false],
  ['another has the same', 'Ok', 'Missing', 1, false],
])('a replacement needs an explicit choice: %s', (_, health, reason, otherFrom, want) => {
  const node = { ordinal: 0, role: 'Backup', health, ledgerFrom: 1 }
  const other = { ordinal: 1, role: 'Primary', health: 'Ok', ledgerFrom: otherFrom }
  const n = { status: { nodes: [node, other], conditions: [{ type: 'LedgerWhole', status: 'False', reason }] } }
  expect(hasOnlyCopy(n as unknown as api.Network, node as api.NodeStatus)).toBe(want)
})
