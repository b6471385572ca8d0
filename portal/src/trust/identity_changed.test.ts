// The notice of a new identity may stay away only where the member's own part says the same.
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { IdentityChanged } from './identity_changed'

const state = vi.hoisted(() => ({ path: '', held: [] as unknown[], change: {} }))
vi.mock('wouter', () => ({ Link: 'a', useLocation: () => [state.path] }))
vi.mock('@tanstack/react-query', async real => ({ ...(await real()), useMutation: () => ({}) }))
vi.mock('../network/members', () => ({ useMembers: () => ({ held: state.held }) }))
vi.mock('./approved', () => ({ useApprovals: () => ({}) }))
vi.mock('./change', async real => ({ ...(await real()), useChange: () => state.change }))

const LOSS = 'The recovery has lost transactions'
const lostNodes = { conditions: [{ type: 'Available', status: 'False', reason: 'QuorumLost' }] }

function shown({ name = 'bank', page = '/recovery', held = [{}], review = {}, status = {} }) {
  state.path = `/networks/${name}${page}`
  state.held = held
  const followed = { refusal: { reason: 'floor' } }
  state.change = { isRecovery: true, lost: true, followed, review: { proof: 'host', lost: 7, ...review } }
  const trust = { current: 'bb', pin: { trustFile: {} } }
  return renderToStaticMarkup(createElement(IdentityChanged, { n: { name, status }, trust } as never))
}

test('a loss is told once', () => {
  expect(shown({})).toBe('')
})

test.each([
  ['on another page', { page: '/nodes' }],
  ['on the overview of a network named recovery', { name: 'recovery', page: '' }],
  ['if only the trust file has seen what is lost', { review: { lost: 0 } }],
  ['if a report of lost nodes hides the member’s part', { status: lostNodes }],
])('a loss is told %s', (_, how) => {
  expect(shown(how)).toContain(LOSS)
})

test('who is asked to accept a loss reads why the recovery is refused', () => {
  const review = { proof: undefined, refusal: { kind: 'sibling', text: 'you have signed another' } }
  expect(shown({ held: [], review })).toMatch(/You have signed another.*Accept this loss/s)
})
