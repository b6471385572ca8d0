// The tables. All but the policies are private: the ledger has them only encrypted.
import { table } from 'synod:db'
import { string, typedKv } from '@microsoft/ccf-app'
import { numberedLists } from 'kit/app'
import type { ChangeRequest, Policy } from './model'

export const policies = table<Policy>('public:ccf.gov.four-eyes.policies', { textKey: policy => policy.system })

export const requests = table<ChangeRequest>('four-eyes.requests', { textKey: request => request.id })

/** By the request's ID. A row is written once, so its version names the transaction that approved. */
export const statements = typedKv('four-eyes.statements', string, string)

/** By organisation: the IDs of the requests that concern it. */
export const lists = numberedLists<string>('four-eyes.lists')

export function addRequest(request: ChangeRequest): void {
  requests.insert(request)
  for (const organisation of request.policy.organisations) lists.add(organisation, request.id)
}
