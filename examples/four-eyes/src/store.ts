// The tables. All but the policies are private: the ledger has them only encrypted.
import * as ccfapp from '@microsoft/ccf-app'
import type { ChangeRequest, Policy } from './model'

const { json, string, typedKv } = ccfapp

/** By system. */
export const policies = typedKv('public:ccf.gov.four-eyes.policies', string, json<Policy>())

/** By the request's ID. */
export const requests = typedKv('four-eyes.requests', string, json<ChangeRequest>())

/** By the request's ID. A row is written once, so its version names the transaction that approved. */
export const statements = typedKv('four-eyes.statements', string, string)

// Each organisation has a numbered list of its requests, so a page costs the same after many years.
const listLengths = typedKv('four-eyes.list-lengths', string, json<number>())
const lists = typedKv('four-eyes.lists', json<[string, number]>(), string)

const pageSize = 50

export function addRequest(request: ChangeRequest): void {
  requests.set(request.id, request)
  for (const organisation of request.policy.organisations) {
    const length = listLengths.get(organisation) ?? 0
    lists.set([organisation, length], request.id)
    listLengths.set(organisation, length + 1)
  }
}

/** One page of an organisation's requests, newest first. `next` is the `before` of the next page. */
export function requestsOf(organisation: string, before = Infinity): { found: ChangeRequest[]; next?: number } {
  const end = Math.min(before, listLengths.get(organisation) ?? 0)
  const start = Math.max(0, end - pageSize)
  const found: ChangeRequest[] = []
  for (let i = end - 1; i >= start; i--) found.push(requests.get(lists.get([organisation, i])!)!)
  return { found, next: start > 0 ? start : undefined }
}
