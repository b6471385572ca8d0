// Only the invitee can say that the check code was compared. An admission cannot: a false service admits anybody.
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import type { Pin } from '../crypto/db'
import { acknowledge } from '../signing/activate'
import { CheckCode, CodeToRead, serviceCode } from './check_code'

const state = vi.hoisted(() => ({ pin: {} as Pin, press: undefined as (() => void) | undefined }))
vi.mock('../crypto/db', () => ({
  pin: async () => state.pin,
  changePin: async (pin: Pin, change: (now: Pin) => Pin) => void (state.pin = change(pin)),
  draft: async () => ({ memberId: 'bob', service: 'aa' }),
}))
vi.mock('../signing/message', () => ({
  curveOf: () => '',
  toSign: () => ({}),
  prepare: async () => ({ message: { service: 'aa' } }),
  signHere: async () => ({ body: { stateDigest: 'ab'.repeat(32) } }),
}))
vi.mock('../ui/ui', () => ({ Button: (p: { onPress: () => void }) => void (state.press = p.onPress) }))

test('the second line has 96 bits of the fingerprint', () => {
  expect(serviceCode('0123456789abcdef'.repeat(4))).toBe('0123 4567 89ab cdef 0123 4567')
})

test('words come first, digits follow, and neither is translated', () => {
  const code = createElement(CheckCode, { keys: '274e 9e71', service: '0123456789abcdef'.repeat(4) })
  const [shown, digits] = renderToStaticMarkup(code).split('In digits')
  const untranslated = [...shown!.matchAll(/translate="no"[^>]*>(.*?)<\/p>/g)]
  expect(untranslated.map(([, words]) => words)).toEqual([
    'chef insane ordinary',
    'abuse boss fly battle rubber wasp afraid hamster grow',
  ])
  expect(shown).not.toContain('274e')
  expect(digits).toMatch(/translate="no".*>274e 9e71<.*>0123 4567 89ab cdef 0123 4567</)
})

test('a service that admits a key is not compared for that', async () => {
  state.pin = { key: 'aa', how: 'first seen' } as Pin
  await acknowledge('bank', { memberId: 'bob' } as never, 'aa')
  expect(state.pin.how).toBe('first seen')
})

test.each([
  ['first seen', 'check code'],
  ['by you', 'by you'],
])('the invitee confirms a service that is pinned as %s', (how, want) => {
  state.pin = { key: 'aa', how } as Pin
  state.press = undefined
  expect(renderToStaticMarkup(createElement(CodeToRead, { keys: '1234', pin: state.pin }))).toMatch(/>1234<.*>aa</)
  expect(state.pin.how).toBe(how)
  ;(state.press as (() => void) | undefined)?.()
  expect(state.pin.how).toBe(want)
})

test('without a pin, there is nothing to confirm', () => {
  state.press = undefined
  expect(renderToStaticMarkup(createElement(CodeToRead, { keys: '1234' }))).not.toContain('service-code')
  expect(state.press).toBeUndefined()
})
