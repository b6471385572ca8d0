import { expect, test } from 'vitest'
import { Warnings } from './once'

test('of equal warnings, only the first that is still shown is no repeat', () => {
  const warnings = new Warnings()
  const remove = warnings.add('a', 'No node responds.')
  warnings.add('b', 'No node responds.')
  expect([warnings.isRepeat('a', 'No node responds.'), warnings.isRepeat('b', 'No node responds.')]).toEqual([
    false,
    true,
  ])
  expect(warnings.isRepeat('c', 'The disk is full.')).toBe(false)
  remove()
  expect(warnings.isRepeat('b', 'No node responds.')).toBe(false)
})
