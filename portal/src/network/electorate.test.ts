import { expect, test } from 'vitest'
import shipped from '../../../constitutions/managed/resolve.js?raw'
import { countsAllFounders } from './electorate'

test('the tally recognises the shipped constitution, and not that of 0.3.0', () => {
  const earlier =
    'if (inFavour * 2 > voters.size + (proposed.some(changesWhoDecides) ? awaited : 0)) return "Accepted";'
  expect([countsAllFounders(shipped), countsAllFounders(earlier)]).toEqual([true, false])
})
