import { expect, test } from 'vitest'
import { forms } from './forms'
import { offeredForms } from './offered'

test('only a network that is known to be virtual lacks the forms for hardware', () => {
  const general = Object.entries(forms).filter(([, form]) => !/SEV-SNP|TDX|Azure/.test(`${form.title} ${form.about}`))
  expect(offeredForms({ ledger: false, virtual: true })).toEqual(general.map(([name]) => name))
  for (const virtual of [false, undefined]) expect(offeredForms({ ledger: false, virtual })).toEqual(Object.keys(forms))
})
