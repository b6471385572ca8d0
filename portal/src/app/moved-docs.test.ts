import { expect, test } from 'vitest'
import { movedTo } from './moved-docs'

test('old addresses of the documentation lead to the present page and section', () => {
  expect(movedTo('backups', '')).toBe('/docs/operate/backup')
  expect(movedTo('feeds', '')).toBe('/docs/develop/history#offer-a-feed')
  expect(movedTo('example-registry', '')).toMatch(/^\/docs\/examples\/registry\/README$/)
  expect(movedTo('platforms', '')).toBe('/docs/start/install#macos-and-windows')
  expect(movedTo('sealed-resume', '#turn-it-off')).toBe('/docs/operate/after-reboot#turn-it-off')
  expect(movedTo('formats/ledger', '')).toBe('/docs/reference/formats/ledger')
  expect(movedTo('advisories/key-custody', '')).toBe('/docs/security/advisories/key-custody')
})

test('present addresses stay', () => {
  for (const page of ['', 'operate/backup', 'reference/cli']) expect(movedTo(page, '')).toBeUndefined()
})
