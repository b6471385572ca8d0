// What waits for members. The managed service lists it, with internal/consortium/todo, so this is only advice.
import type * as schema from '../../generated/schema'
import { request } from '../api/http'
import type { Held } from '../crypto/keys'
import { plain } from '../ui/format'
import type { Attention } from './state'
import { tallyLines } from './tally'

export type Tasks = schema.TasksView
type Task = schema.TodoTask
type Key = Pick<Held, 'memberId' | 'label'>

export const tasksQuery = (network: string) => ({
  queryKey: ['network', network.toLowerCase(), 'tasks'],
  queryFn: async () => (await request<Tasks>('GET', `/portal/v1/networks/${encodeURIComponent(network)}/tasks`)).body,
  refetchInterval: 10e3,
})

const awaited = (t: Task, keys: Key[]) => keys.filter(k => t.memberIds.includes(k.memberId))

// asksForVote reports whether a task wants a vote from this browser. One without a member's key sees all such tasks.
const asksForVote = (t: Task, all: Tasks, keys: Key[]) =>
  t.kind === 'vote' && (awaited(t, keys).length > 0 || !keys.some(k => all.memberIds.includes(k.memberId)))

export const openVotes = (all: Tasks, keys: Key[]) => all.tasks.filter(t => asksForVote(t, all, keys)).length

// steps has the page on which each kind of task is done, and the name of its link.
const steps = new Map([
  ['activation', ['/members', 'Join']],
  ['recovery', ['/recovery', 'Recovery']],
  ['share', ['/recovery?share', 'Submit your share']],
  ['succession', ['/recovery', 'Recovery']],
  ['members', ['/trust?sign-members', 'Review the members']],
  ['shares', ['/members', 'Take over the shares']],
  ['sealing', ['/proposals/new?action=set_sealed_resume', 'Decide on sealed resume']],
  ['keeper', ['/recovery', 'Keepers']],
  ['silent_keeper', ['/recovery', 'Keepers']],
])

// linesOf returns the lines of the to-do list: all votes and new rules, and the tasks of the keys in this browser.
export function linesOf(
  network: string,
  all: Tasks,
  keys: Key[],
  mayVote = true,
): (Attention & { proposal?: string })[] {
  const at = `/networks/${network}`
  return all.tasks.flatMap(t => {
    const line = { tone: 'attention' as const, kind: t.kind }
    if (t.proposalId && t.votes && t.kind !== 'recovery') {
      const text = plain(`. ${tallyLines(t.votes).join('. ')}.`)
      const action = mayVote && asksForVote(t, all, keys) ? 'Review and vote' : 'See the votes'
      return [{ ...line, text, action, proposal: t.proposalId, to: `${at}/proposals/${t.proposalId}` }]
    }
    if (t.kind === 'rules')
      return [{ ...line, text: plain(t.text), to: `${at}/proposals?rules`, action: 'See the new rules' }]
    const [page, action] = steps.get(t.kind) ?? []
    const command = t.kind.endsWith('keeper') ? `: synod ${t.command}` : '' // no page can take that step
    return awaited(t, keys).map(k => ({
      ...line,
      text: plain(`${k.label}: ${t.text}${command}`),
      to: page && at + page,
      action,
    }))
  })
}
