// One request, with what this person can do about it.
import { download, el, type Identity, onSubmit, send } from 'kit/web'
import type { Person, RequestView, State } from '../src/model'

const badges: Record<State, string> = {
  open: 'warn',
  approved: 'ok',
  rejected: 'error',
  withdrawn: '',
  expired: '',
  outdated: '',
}

const explanations: Partial<Record<State, string>> = {
  expired: 'The window ended before enough organisations approved.',
  outdated: 'Members have changed the policy or the requester. Ask again.',
}

const when = (time: string) =>
  el('time', { datetime: time }, new Date(time).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'long' }))

export function card(request: RequestView, who: Identity, you: Person): HTMLElement {
  const { policy, state } = request
  const path = `/requests/${request.id}`
  const fact = (name: string, ...value: (string | Node)[]) => [el('dt', {}, name), el('dd', {}, ...value)]

  async function act(action: string, body?: object): Promise<void> {
    const response = await send(who, 'POST', `${path}/${action}`, body)
    const changed = card(response.json<RequestView>(), who, you)
    article.replaceWith(changed)
    changed.focus()
  }

  function actions(): HTMLElement[] {
    if (state === 'approved') {
      const save = async () => download(`approval-${request.id.slice(0, 8)}.json`, await approval(who, path))
      return [form(save, el('button', {}, 'Download the approval'))]
    }
    if (state !== 'open') return []
    if (you.id === request.by.id) {
      return [form(() => act('withdrawal'), el('button', { class: 'secondary' }, 'Withdraw'))]
    }
    if (you.role !== 'approver') return []
    const choice = (verdict: string, label: string) =>
      el('label', {}, el('input', { type: 'radio', name: 'verdict', value: verdict, required: '' }), ` ${label}`)
    return [
      form(
        data => act('decision', Object.fromEntries(data)),
        el('div', { class: 'row' }, choice('approve', 'Approve'), choice('reject', 'Reject')),
        el('label', {}, 'Comment ', el('input', { name: 'comment', autocomplete: 'off' })),
        el('button', {}, 'Sign the decision'),
      ),
    ]
  }

  const article = el(
    'article',
    { id: `request-${request.id}`, tabindex: '-1', 'aria-label': `${policy.system}: ${request.change}` },
    el('div', { class: 'title' }, el('h3', {}, policy.system), el('span', { class: `badge ${badges[state]}` }, state)),
    el('pre', { class: 'change' }, request.change),
    el(
      'dl',
      {},
      ...fact('Asked by', `${request.by.name} of ${request.by.organisation}`),
      ...(request.reason === '' ? [] : fact('Reason', request.reason)),
      ...fact('Window', when(request.not_before), ' to ', when(request.not_after)),
      ...fact('Approvals', `${request.approved_by.length} of the ${policy.required} required`),
    ),
    el('ul', {}, ...policy.organisations.map(name => decisionOf(request, name))),
    ...(explanations[state] ? [el('p', { class: 'muted' }, explanations[state])] : []),
    ...actions(),
  )
  return article
}

/** Where one organisation stands, and who of it has said what. */
function decisionOf(request: RequestView, organisation: string): HTMLElement {
  let badge = el('span', { class: 'badge' }, 'no decision')
  if (request.approved_by.includes(organisation)) badge = el('span', { class: 'badge ok' }, 'approves')
  if (request.rejected_by.includes(organisation)) badge = el('span', { class: 'badge error' }, 'rejects')
  const decisions = request.decisions
    .filter(decision => decision.by.organisation === organisation)
    .map(({ by, verdict, comment, counts }) =>
      el(
        'div',
        { class: 'muted' },
        `${by.name} ${verdict}s${counts ? '' : ', but is no longer an approver here'}`,
        comment === '' ? '' : `: “${comment}”`,
      ),
    )
  return el('li', {}, `${organisation} `, badge, ...decisions)
}

function form(submit: (data: FormData) => Promise<void>, ...children: HTMLElement[]): HTMLElement {
  const element = el('form', {}, ...children)
  onSubmit(element, submit)
  return element
}

/** The approval's file. */
async function approval(who: Identity, path: string): Promise<string> {
  return (await send(who, 'POST', `${path}/approval`)).text()
}
