// Sample data for examples/four-eyes: one invented person asks for a change, and two approve it.
import { dateTime } from '../ui/format'
import { addUser, ask, findUsers, isSampleName, sampleName, send, type Example } from './example'

const organisations = ['Sample Alpha', 'Sample Beta', 'Sample Gamma']

interface Request {
  id: string
  state: string
  change: string
  not_after: string
  policy: { system: string }
  approved_by: string[]
}

export const fourEyes: Example = {
  paths: ['/policies', '/requests/{id}/decision', '/requests/{id}/approval'],
  promise: 'An invented person asks for a change, two others approve it, and you get the approval.',
  effect:
    'Sample people get a system of their own. They have no say in another, unless its policy names their organisations.',
  remains: 'The sample request stays.',
  access: {
    action: 'set_user',
    label: 'add it as a user',
    hint: 'an organisation and the role “approver”',
  },
  parties: ['Sample Ann', 'Sample Bo', 'Sample Cy'],
  keyArgument: 'cert',

  admission: async keys => [
    {
      name: 'set_approval_policy',
      args: { system: sampleName(keys), organisations, required: 2, max_window_minutes: 24 * 60 },
    },
    ...keys.map((key, i) =>
      addUser(key, { organisation: organisations[i], role: i ? 'approver' : 'requester', sample: true }),
    ),
  ],

  async find(n, keys) {
    const { removal, ours } = await findUsers(n, keys)
    const { policies } = await ask<{ policies: { system: string }[] }>(n, '/app/policies')
    for (const { system } of policies)
      if (isSampleName(system)) removal.unshift({ name: 'remove_approval_policy', args: { system } })
    return { removal, ours }
  },

  async advance(n, keys) {
    const system = sampleName(keys)
    const [requester, ...approvers] = keys
    const { requests } = await ask<{ requests: Request[] }>(n, '/app/list', {}, requester)
    const change = 'deploy version 2'
    let request =
      requests.find(r => r.policy.system === system && r.change === change && ['open', 'approved'].includes(r.state)) ??
      (await ask<Request>(n, '/app/requests', { system, change, reason: 'Sample data' }, requester))
    const at = `/app/requests/${request.id}`
    for (const key of approvers)
      if (request.state === 'open') request = await ask<Request>(n, `${at}/decision`, { verdict: 'approve' }, key)
    return {
      result: {
        title: 'Approval',
        columns: ['Change', 'System', 'Approved by', 'Valid until'],
        rows: [[request.change, system, request.approved_by.join(', '), dateTime(request.not_after)]],
        note: 'The approval has a receipt. A system verifies it offline, before it makes the change.',
        file: { name: 'approval.json', content: await send(n, `${at}/approval`, {}, requester) },
      },
    }
  },
}
