import { expect, test } from 'vitest'
import { asUser } from './replacement'
import { keepsIds, passId, removeUser, setRoles } from './user_keys'

const node = (release: string, status = 'Trusted') => ({ status, node_data: { release } })

test.each([
  ['synod-0.7.0', [node('b'), node('b'), node('a', 'Retired')], true],
  ['synod-0.7.0', [node('b'), node('a')], false],
  ['synod-0.6.0', [node('a')], false],
  ['ccf-7.0.0', [node('a')], false],
])('an ID passes on only once all nodes are upgraded (%s, %j)', (version, nodes, passes) => {
  expect(keepsIds(version, nodes)).toBe(passes)
})

test('a replacement gives nothing to a third key', () => {
  const keys = { oldId: 'aaaa', newId: 'bbbb', certificate: 'NEW' }
  const own = [...passId('aaaa', 'NEW', {}), setRoles('bbbb', ['Reader']), setRoles('aaaa', [])]
  expect(asUser(own, keys)).toEqual({ takes: 'aaaa', removes: ['aaaa'], roles: ['Reader'] })
  expect(asUser([removeUser('cccc')], keys)?.removes).toEqual(['cccc'])
  expect(asUser(passId('aaaa', 'THIRD', {}), keys)).toBeUndefined()
  expect(asUser([setRoles('cccc', ['Reader'])], keys)).toBeUndefined()
  expect(asUser([setRoles('aaaa', ['Reader'])], keys)).toBeUndefined()
})
