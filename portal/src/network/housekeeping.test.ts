import { expect, test } from 'vitest'
import type { Audit, Operation } from '../api/portal'
import { isRoutineOperation, isRoutineRequest } from './housekeeping'

test.each([
  ['backup', 'accepted', true],
  ['renew', '202', true],
  ['backup', '403 AuthorizationFailed', false],
  ['restore', 'accepted', false],
  ['accessTokens/renew', '200', false],
])('the request %s with the result %s is housekeeping: %s', (action, result, want) => {
  expect(
    isRoutineRequest({ action: `Microsoft.ConfidentialLedger/managedCCFs/${action}/action`, result } as Audit),
  ).toBe(want)
})

test.each([
  ['backup', 'Succeeded', true],
  ['backup', 'Failed', false],
  ['recover', 'Succeeded', false],
])('the operation %s that has %s is housekeeping: %s', (kind, status, want) => {
  expect(isRoutineOperation({ kind, status } as Operation)).toBe(want)
})
