import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { lostBallots, noteBallot } from '../../trust/ballots'
import { Doubts } from './doubts'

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
  [7, ['loss', 'tables', 'vote'], 'I accept this loss'],
  [7, ['loss', 'machine'], 'I have settled these doubts with other members, and accept this loss'],
  [7, ['fork'], 'I have settled these doubts with other members, and accept this loss'],
  [0, ['tables'], 'I have settled these doubts with other members<'],
])('a loss of %d with the doubts %j has them all in one warning', (lost, kinds, answer) => {
  const shown = draw(lost, kinds)
  expect(shown.split('class="notice s-attention"').length - 1).toBe(answer ? 1 : 0)
  for (const kind of kinds) expect(shown).toContain(`Text of ${kind}`)
  expect(shown).toEqual(answer ? expect.stringContaining(answer) : '')
})

test('a loss names the votes that came after the end of the ledger', async () => {
  const removal = (id: string) => JSON.stringify({ actions: [{ name: 'remove_member', args: { member_id: id } }] })
  await noteBallot('aa', removal('Kept'), {}, 'for', '2.30')
  await noteBallot('aa', removal('Lost'), {}, 'against', '2.31')
  await noteBallot('bb', removal('Other'), {}, 'for', '2.40')
  const shown = draw(7, ['loss'], await lostBallots({ service_key: 'aa', last: '2.30' }))
  expect(shown.match(/Your vote [^<]*/g)).toEqual(['Your vote against “Remove member Lost” is lost.'])
})
