import { expect, test } from 'vitest'
import constitution from '../../constitutions/default/actions.js?raw'
import type { Member } from './api/portal'
import type { Action } from './intents'
import { recognise, replaceKeys, replacementTitle, replacesKeys } from './replacement'
import vectors from './testdata/replacements.json'

// In the file, <name> stands for a PEM text.
const pem: Record<string, string> = vectors.pem
const expand = <T>(v: unknown): T =>
  JSON.parse(JSON.stringify(v).replace(/<(\w+)>/g, (_, name: string) => JSON.stringify(pem[name]).slice(1, -1)))
const members = expand<Member[]>(vectors.members)

test.each(vectors.cases)('$why', async ({ actions, enforced, title, checkCode }) => {
  const found = await recognise(expand<Action[]>(actions), { members, enforced: !!enforced })
  expect(found && replacementTitle(found)).toBe(title)
  if (!checkCode) return
  expect(found!.keys.checkCode).toBe(checkCode)
  expect(replaceKeys(members.find(m => m.memberId === found!.oldId)!, found!.keys)).toEqual(expand(actions))
})

test('the shipped constitution is known to replace keys', () => {
  expect(replacesKeys(constitution)).toBe(true)
})
