// The endpoints. app.json has their paths.
import { badRequest, type Call, conflict, forbidden, notFound, open, page, read, write } from 'kit/app'
import html from '../web/index.html'
import script from '../web/main.ts?browser'
import css from '../web/style.css'
import { approvalOf, issue, randomId } from './approval'
import { fields, line, requiredLine, timeText, timeWindow } from './input'
import type { ChangeRequest, Person } from './model'
import { caller } from './people'
import { stateOf, view, withDecision } from './rules'
import { addRequest, lists, policies, requests } from './store'

export const home = page({ html, script, css })

export const listPolicies = open(() => ({ body: { policies: policies.list({ limit: 10_000 }).items } }))

export const createRequest = write(call => {
  const by = caller(call.user)
  const body = fields(call, 'system', 'change', 'reason', 'not_before', 'not_after')
  const system = requiredLine(body, 'system')
  const policy = policies.get(system)
  if (policy === undefined) {
    throw notFound(`The system ${system} has no policy. Members set one with the action set_approval_policy.`)
  }
  if (!policy.organisations.includes(by.organisation)) {
    throw forbidden(`The policy of ${system} names ${policy.organisations.join(', ')}. You are of ${by.organisation}.`)
  }
  const request: ChangeRequest = {
    id: randomId(),
    change: requiredLine(body, 'change'),
    reason: line(body, 'reason'),
    ...timeWindow(body, policy),
    policy,
    by,
    at: timeText(Date.now()),
    decisions: [],
  }
  addRequest(request)
  return { statusCode: 201, body: view(request) }
})

export const listRequests = read(call => {
  const you = caller(call.user)
  const { items, next } = lists.page(you.organisation, call.queryParams.get('before'))
  return { body: { you, requests: items.map(({ item }) => view(requests.get(item)!)), next } }
})

export const showRequest = read(call => ({ body: view(find(call).request) }))

export const decide = write(call => {
  const { you, request } = find(call)
  const body = fields(call, 'verdict', 'comment')
  const { verdict } = body
  if (verdict !== 'approve' && verdict !== 'reject') throw badRequest('"verdict" must be "approve" or "reject".')
  if (you.role !== 'approver') throw forbidden('Only approvers decide. Your role is requester.')
  if (you.id === request.by.id) throw forbidden('You cannot decide on your own request. You can withdraw it.')
  mustBeOpen(request)
  const decided = withDecision(request, { by: you, verdict, comment: line(body, 'comment'), at: timeText(Date.now()) })
  requests.put(decided)
  const shown = view(decided)
  if (shown.state === 'approved') issue(shown)
  return { body: shown }
})

export const withdraw = write(call => {
  const { you, request } = find(call)
  if (you.id !== request.by.id) throw forbidden(`Only ${request.by.name} can withdraw this request.`)
  mustBeOpen(request)
  return { body: view(requests.put({ ...request, outcome: 'withdrawn' })) }
})

export const getApproval = read(call => {
  const { request } = find(call)
  if (request.outcome !== 'approved') throw conflict(`The request is ${stateOf(request)}, so it has no approval.`)
  const approval = approvalOf(request.id)
  if (approval !== undefined) return { body: approval }
  // Not 202: curl --retry repeats a 503, and would save a 202 as if it were the approval.
  const error = { code: 'ReceiptNotReady', message: 'The receipt is not ready. Ask again in a second.' }
  return { statusCode: 503, headers: { 'retry-after': '1' }, body: { error } }
})

/** The request in the path. For other organisations it does not exist. */
function find(call: Call): { you: Person; request: ChangeRequest } {
  const you = caller(call.user)
  const request = requests.get(call.pathParams.id)
  if (!request?.policy.organisations.includes(you.organisation)) {
    throw notFound(`${you.organisation} has no request with this ID.`)
  }
  return { you, request }
}

function mustBeOpen(request: ChangeRequest): void {
  const state = stateOf(request)
  if (state === 'open') return
  const why = state === 'outdated' ? ': members have changed its policy or its requester' : ''
  throw conflict(`The request is ${state}${why}. Only an open request can change.`)
}
