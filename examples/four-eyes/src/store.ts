// The tables. All but the policies are private: the ledger has them only encrypted.
import * as ccfapp from '@microsoft/ccf-app'
import { numberedLists } from 'kit/app'
import type { ChangeRequest, Policy } from './model'

const { json, string, typedKv } = ccfapp

/** By system. */
export const policies = typedKv('public:ccf.gov.four-eyes.policies', string, json<Policy>())

/** By the request's ID. */
export const requests = typedKv('four-eyes.requests', string, json<ChangeRequest>())

/** By the request's ID. A row is written once, so its version names the transaction that approved. */
export const statements = typedKv('four-eyes.statements', string, string)

/** By organisation: the IDs of the requests that concern it. */
export const lists = numberedLists<string>('four-eyes.lists')

export function addRequest(request: ChangeRequest): void {
  requests.set(request.id, request)
  for (const organisation of request.policy.organisations) lists.add(organisation, request.id)
}
