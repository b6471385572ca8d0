import { expect, test } from 'vitest'
import { anchorFor, withAnchor, type Anchor } from './anchor'

const at = (committed: string, service_key = 'aa') => ({ committed, service_key }) as Anchor
const replaces = (reported: Anchor, anchor: Anchor | undefined, key: string) => !!withAnchor({ anchor }, reported, key)

test('an anchor only moves forward, and only for the pinned service', () => {
  expect(replaces(at('2.10'), undefined, 'aa')).toBe(true)
  expect(replaces(at('2.10'), at('2.9'), 'aa')).toBe(true)
  expect(replaces(at('4.9'), at('2.10'), 'aa')).toBe(false)
  expect(replaces(at('2.11', 'bb'), at('2.10'), 'aa')).toBe(false)
  expect(replaces(at('nonsense'), at('2.10'), 'aa')).toBe(false)
})

test('a server cannot make this browser forget that a service ran on hardware', () => {
  const kept = { ...at('2.9'), hardware: true }
  expect(replaces({ ...at('2.10'), hardware: false }, kept, 'aa')).toBe(false)
  expect(replaces({ ...at('2.10'), hardware: true }, kept, 'aa')).toBe(true)
})

test('a recovery is checked with the anchor of the lost service, whatever another identity has reported', () => {
  const kept = withAnchor({ anchor: at('2.10') }, at('4.99', 'bb'), 'bb')!
  expect(['aa', 'bb', 'cc'].map(key => anchorFor(kept, key)?.committed)).toEqual(['2.10', '4.99', '4.99'])
  expect(withAnchor(kept, at('2.9'), 'aa')).toBeUndefined()
  expect(withAnchor(kept, at('2.11'), 'aa')).toEqual({ anchor: at('2.11'), earlierAnchors: [at('4.99', 'bb')] })
})
