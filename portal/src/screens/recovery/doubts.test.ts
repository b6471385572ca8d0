import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { queries } from '../../api/live'
import { partQuery } from '../../propose/present'
import { lostBallots, noteBallot } from '../../trust/ballots'
import { Doubts, Refusal } from './doubts'

vi.mock('../../crypto/db', () => {
  const drafts = new Map()
  return { draft: async (at: string) => drafts.get(at), putDraft: async (at: string, v: unknown) => drafts.set(at, v) }
})

const draw = (lost: number, kinds: string[], ballots?: unknown) => {
  const doubts = kinds.map(kind => ({ kind, text: `text of ${kind}` }))
  return renderToStaticMarkup(createElement(Doubts, { verdict: { lost, doubts }, consent: {}, ballots } as never))
}

test.each([
  [0, [], undefined],
  [7, ['loss', 'vote'], 'I accept the loss of 7 transactions'],
  [7, ['loss', 'tables'], 'I have discussed these warnings with other members, and accept the loss of 7 transactions'],
  [7, ['loss', 'machine'], 'are not banned, and may get my share. I also accept the loss of 7 transactions'],
  [0, ['vote', 'undecided_ban'], 'are not banned, and may get my share<'],
  [7, ['fork'], 'I have discussed these warnings with other members, and accept the loss of 7 transactions'],
  [0, ['tables'], 'I have discussed these warnings with other members<'],
])('a loss of %d with the doubts %j has them all in one warning', (lost, kinds, answer) => {
  const shown = draw(lost, kinds)
  expect(shown.split('class="notice s-attention"').length - 1).toBe(answer ? 1 : 0)
  for (const kind of kinds) expect(shown).toContain(`Text of ${kind}`)
  expect(shown).toEqual(answer ? expect.stringContaining(answer) : '')
})

test('a ban has its way out, and no box', () => {
  const shown = renderToStaticMarkup(
    createElement(Refusal, { finding: { kind: 'banned', text: 'it is banned' }, network: 'bank' }),
  )
  expect(shown).toMatch(/It is banned.*recover on an allowed machine/)
  expect(shown).not.toContain('<input')
})

test('a loss names the votes that came after the end of the ledger', async () => {
  const removal = (id: string) => JSON.stringify({ actions: [{ name: 'remove_member', args: { member_id: id } }] })
  await noteBallot('bank', 'aa', removal('Kept'), {}, 'for', '2.30')
  await noteBallot('bank', 'aa', removal('Lost'), {}, 'against', '2.31')
  await noteBallot('bank', 'bb', removal('Other'), {}, 'for', '2.40')
  const shown = draw(7, ['loss'], await lostBallots({ service_key: 'aa', last: '2.30' }))
  expect(shown.match(/Your vote [^<]*/g)).toEqual(['Your vote against “Remove member Lost” is lost.'])
})

test('a lost vote has the title of the proposal’s page', async () => {
  queries.setQueryData(partQuery('bank', 'constitution').queryKey, '/* @action pay\n{"title":"Pay"}\n*/\n')
  const claim = { cert: 'new', replaces: 'old' }
  const replacement = [
    { name: 'set_member', args: claim },
    { name: 'remove_member', args: { member_id: 'old' } },
  ]
  queries.setQueryData(['replacement', 'bank', replacement, true], { found: { name: 'Carol' } })
  await noteBallot('bank', 'cc', JSON.stringify({ actions: replacement }), {}, 'for', '2.31')
  await noteBallot('bank', 'cc', JSON.stringify({ actions: [{ name: 'pay' }] }), {}, 'for', '2.32')
  const shown = draw(7, ['loss'], await lostBallots({ service_key: 'cc', last: '2.30' }))
  expect(shown).toContain('“Replace the key of Carol” is lost.</p>')
  expect(shown).toMatch(/“Pay \(pay\)” is lost.*the present constitution’s description/)
})
