// The page: the user's key, and then the parts that the user's role allows.
import { byId, el, fill, type Identity, identityPanel, notice } from 'kit/web'
import type { Overview } from '../src/api'
import { aggregatesPart } from './aggregates'
import { openingsPart } from './openings'
import { roundPart } from './round'
import { rowsPart } from './rows'
import { attempt, post, type Session } from './session'

/** Counts the loads, so that a slow answer for an earlier key or round is dropped. */
let loads = 0

async function show(who: Identity | undefined, roundName?: string): Promise<void> {
  const load = ++loads
  const [party, work] = [el('div'), el('div')]
  fill(byId('party'), party)
  fill(byId('work'))
  if (!who) return
  await attempt(party, async () => {
    const response = await post(who, '/overview')
    if (load !== loads) return
    const overview = response.json<Overview>()
    const own = response.headers.get('x-user-id')
    const keys = overview.keys.map(id => el('li', {}, el('code', {}, id), id === own && ' (you)'))
    fill(
      party,
      el('p', {}, 'You act for ', el('strong', {}, overview.you.name), `, a ${overview.you.role}.`),
      el('details', {}, el('summary', {}, `Users who act for it: ${keys.length}`), el('ul', {}, ...keys)),
    )
    const round = overview.rounds.find(one => one.round === roundName) ?? overview.rounds.at(0)
    if (!round) {
      notice(work, 'info', 'There is no round yet. The members open one with the action open_round.')
      return fill(byId('work'), work)
    }
    const rules = el('section')
    const choose = async (name: string) => {
      await show(who, name)
      document.getElementById('round')?.focus()
    }
    const session: Session = {
      who,
      overview,
      round,
      async refresh() {
        session.overview = (await post(who, '/overview')).json<Overview>()
        session.round = session.overview.rounds.find(one => one.round === round.round) ?? round
        fill(rules, ...roundPart(session, choose))
      },
    }
    fill(rules, ...roundPart(session, choose))
    fill(
      byId('work'),
      rules,
      overview.you.role === 'bank' && !round.sample && rowsPart(session),
      aggregatesPart(session),
      openingsPart(session),
    )
  })
}

// synod app page serves the page by plain HTTP on this machine. A node never does.
byId('origin').textContent =
  location.protocol === 'http:'
    ? 'This page comes from your own machine.'
    : 'This page comes from a server. For real data, load it from your own machine with synod app page.'

identityPanel(byId('identity'), who => show(who), { data: '{"role":"bank","name":"YOUR BANK"}' })
