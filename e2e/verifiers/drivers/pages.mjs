// Uses the portal and verify.html in Chromium for the tests in e2e/verifiers, and reports what they show.
// Arguments: the address that signs in, a directory of its own, and the overlay if there are mutants.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { launch, open } from '../../portal/browser.mjs'
import { serveMutants, switchMutant } from './mutants.mjs'

const [signIn, dir, overlay] = process.argv.slice(2)
const { origin } = new URL(signIn)
const browser = await launch({ asShipped: true }) // these pages verify for long enough to gain from optimised code

// Chromium draws with the CPU here, so a small, still page is faster.
const small = { viewport: { width: 400, height: 500 }, reducedMotion: 'reduce' }
const { page: portal, context } = await open(browser, origin, small)
if (overlay) await serveMutants(context, overlay, join(dir, 'portal'))
await portal.goto(signIn)
await portal.getByText('bank').first().waitFor({ state: 'attached' })

const { page: offline } = await open(browser, origin, small)
writeFileSync(join(dir, 'verify.html'), await (await portal.request.get(`${origin}/portal/verify.html`)).body())
await offline.goto(`file://${join(dir, 'verify.html')}`)

// A click by the mouse would wait for several frames, in each of hundreds of cells.
const press = (page, name) => page.locator(`//button[not(@disabled)][.="${name}"]`).dispatchEvent('click')
const bytesOf = text => Buffer.from(text, 'base64')

// shown waits for the verdict in a part of a page, and returns it with all that stands beside it.
async function shown(part) {
  await part.locator('[data-verdict]').first().waitFor()
  await part.locator('[data-verdict] details.more').evaluateAll(all => all.forEach(folded => folded.setAttribute('open', ''))) // what is folded away must be true too
  return part.evaluate(element => ({
    verdict: element.querySelector('[data-verdict]').dataset.verdict,
    text: element.querySelector('[data-verdict]').innerText,
    whole: element.innerText,
  }))
}

// fillIn uses an empty form of verify.html.
async function fillIn({ tab, fields, files, button }) {
  await press(offline, 'Evidence of a node')
  await press(offline, tab)
  const chosen = Object.entries(files).map(([name, data]) => ({ name, mimeType: 'application/octet-stream', buffer: bytesOf(data) }))
  if (chosen.length > 0) await offline.locator('input[type=file]').first().setInputFiles(chosen)
  await offline.evaluate(() => document.querySelector('details')?.setAttribute('open', ''))
  for (const [label, value] of Object.entries(fields)) await offline.locator('main').getByLabel(new RegExp(`^${label}( \\(optional\\))?$`)).fill(value)
  await press(offline, button)
  return { ...(await shown(offline.locator('main'))), rows: await lastSignedRows() }
}

// lastSignedRows returns the IDs at the end of the list of entries, except those that are marked as unsigned.
async function lastSignedRows() {
  const list = offline.locator('[role=table][aria-label=Entries]')
  if ((await list.count()) === 0) return []
  await list.evaluate(element => element.scrollTo(0, element.scrollHeight)) // it draws only the rows in view
  await list.locator(`[aria-rowindex="${await list.getAttribute('aria-rowcount')}"]`).waitFor()
  return list.locator('[role=row]:not([data-signed="false"]) [data-row]').allInnerTexts()
}

// follow changes the page as a link does. Loading the portal again would cost more than the verification.
const follow = path => portal.evaluate(to => history.pushState(null, '', to), path)

// leave opens a page that is idle and has no verdict, so that the next visit cannot read that of the last.
async function leave() {
  await follow('/portal/settings')
  await portal.locator('//h1[.="Preferences"]').waitFor({ state: 'attached' })
}

// visit uses a page of the portal. The server's responses to some paths are replaced.
async function visit({ path, responses, button, part }) {
  if (overlay) await switchMutant(portal)
  await portal.unrouteAll({ behavior: 'ignoreErrors' })
  const replacement = url => Object.entries(responses).find(([end]) => url.pathname.endsWith(end))?.[1]
  await portal.route(
    url => replacement(url) !== undefined,
    route => route.fulfill({ contentType: 'application/json', body: bytesOf(replacement(new URL(route.request().url()))) }),
  )
  await follow(path)
  await press(portal, button)
  return shown(portal.locator(part))
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line)
  const [use, page] = request.tab ? [fillIn, offline] : [visit, portal]
  const reply = await use(request).catch(async error => ({ error: error.message, page: await page.locator('body').innerText() }))
  if (page === portal) await leave()
  console.log(JSON.stringify(reply))
}
await browser.close()
