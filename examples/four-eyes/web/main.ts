// The page: policies for everybody, requests for the people of the organisations.
import { byId, el, fill, get, type Identity, identityPanel, notice, onSubmit, send, table } from 'kit/web'
import type { Person, Policy, RequestView } from '../src/model'
import { card } from './card'

interface List {
  you: Person
  requests: RequestView[]
  next?: number
}

const ask = byId<HTMLFormElement>('ask')
const system = byId<HTMLSelectElement>('system')
const older = byId<HTMLButtonElement>('older')

let who: Identity | undefined
let next: number | undefined
// Counts the loads. A late response must not replace a newer one, which may be for another key.
let loads = 0

function showPolicies(policies: Policy[]): void {
  const rows = policies.map(policy => [
    policy.system,
    `${policy.required} of ${policy.organisations.join(', ')}`,
    `${policy.max_window_minutes} minutes`,
  ])
  fill(
    byId('policies'),
    rows.length > 0
      ? table('Set by the votes of the members', ['System', 'Must approve', 'Longest window'], rows)
      : el('p', {}, 'No system has a policy yet. Members set one with the action set_approval_policy.'),
  )
}

function showForm(policies: Policy[], you: Person): void {
  const chosen = system.value
  const yours = policies.filter(policy => policy.organisations.includes(you.organisation)).map(policy => policy.system)
  fill(system, ...yours.map(name => el('option', {}, name)))
  if (yours.includes(chosen)) system.value = chosen
  byId('asking').hidden = yours.length === 0
}

function appendRequests(list: List, key: Identity): void {
  byId('requests').append(...list.requests.map(request => card(request, key, list.you)))
  next = list.next
  older.hidden = next === undefined
}

async function load(): Promise<void> {
  const [mine, key] = [++loads, who]
  const { policies } = (await get('/policies')).json<{ policies: Policy[] }>()
  showPolicies(policies)
  if (key === undefined) return
  const list = (await send(key, 'POST', '/list')).json<List>()
  if (mine !== loads) return
  const { name, role, organisation } = list.you
  fill(byId('you'), `You are ${name}, ${role} of ${organisation}.`)
  fill(byId('requests'), list.requests.length > 0 ? '' : el('p', {}, `No request concerns ${organisation} yet.`))
  appendRequests(list, key)
  showForm(policies, list.you)
  byId('inbox').hidden = false
}

async function loadOlder(): Promise<void> {
  const [mine, key] = [++loads, who]
  if (key === undefined) return
  const list = (await send(key, 'POST', `/list?before=${next}`)).json<List>()
  if (mine === loads) appendRequests(list, key)
}

function run(task: () => Promise<void>): void {
  fill(byId('status'))
  task().catch((error: Error) => notice(byId('status'), 'error', error.message))
}

onSubmit(ask, async data => {
  const body = Object.fromEntries(data) as Record<string, string>
  for (const name of ['not_before', 'not_after']) body[name] &&= new Date(body[name]).toISOString()
  const { id } = (await send(who, 'POST', '/requests', body)).json<RequestView>()
  ask.reset()
  await load()
  document.getElementById(`request-${id}`)?.focus()
})

byId('refresh').addEventListener('click', () => run(load))
older.addEventListener('click', () => run(loadOlder))

identityPanel(
  byId('identity'),
  identity => {
    who = identity
    byId('inbox').hidden = byId('asking').hidden = true
    run(load)
  },
  { data: '{"name":"NAME","organisation":"ORGANISATION","role":"approver"}' },
)
