// The members with their browsers, and what must hold of each screen that they read.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { launch, open, shots } from '../browser.mjs'
import { person } from '../person.mjs'
import { host, origin, path } from './machines.mjs'

const AUDITORS_TERMS = /.{0,60}(activat(e|ion)|succession|anchor|\bfloor|\bpin(s|ned)?\b|digest|charter|epoch|quorum|[0-9a-f]{64}).{0,60}/gi
const WARNINGS = ':is(.notice, p):is(.s-attention, .s-failed), .panel:is(.red, .amber)'

// The words of a check code are random, and can be "anchor" or "floor".
const withoutCheckWords = part => [...part.querySelectorAll('.check-words')].reduce((text, code) => text.replace(code.textContent, ''), part.innerText)

export const members = {} // by name: the laptop that each uses now
const laptops = []
let browser

// arrive opens three browsers, which accept only the key of the server's first certificate. Alice owns the server.
export async function arrive({ portal, certificate }) {
  const key = createHash('sha256').update(certificate.publicKey.export({ type: 'spki', format: 'der' })).digest('base64')
  browser = await launch({ args: [`--host-resolver-rules=MAP ${host} 127.0.0.1, MAP * ~NOTFOUND`, `--ignore-certificate-errors-spki-list=${key}`] })
  for (const name of ['Alice', 'Bob', 'Carol']) members[name] = await laptop(name)
  await members.Alice.page.goto(portal)
}

export const leave = () => browser?.close()

// offline opens a file in a browser that knows no server.
export async function offline(file) {
  const s = await open(browser, 'file:///')
  await s.page.goto(`file://${file}`)
  return s
}

export async function laptop(name) {
  const who = await person(browser, origin, name, { ignoreHTTPSErrors: false })
  laptops.push(who)
  return Object.assign(who, {
    signed: () => who.requests.filter(r => r.headers()['content-type'] === 'application/cose').map(r => r.url()),
    panel: heading => who.front().locator('.panel').filter({ has: who.page.getByRole('heading', { name: heading, exact: true }) }),
    async saves(as, begin) {
      const [download] = await Promise.all([who.page.waitForEvent('download'), begin()])
      await download.saveAs(path(as))
    },
    save: (button, as) => who.saves(as, () => button.click()),
    async savesTrustFile(as, approvers) {
      await who.go('Trust')
      await who.sees(`Needs the approval of ${approvers}`)
      await who.save(who.button('Download trust.json'), as)
    },
    // reads checks the unfolded text of the dialog or page that is shown. It has one warning, or none.
    async reads(screen, warning) {
      const shown = (await who.dialog.count()) ? who.dialog : who.page.getByRole('main')
      await shown.locator('.skeletons').first().waitFor({ state: 'detached' })
      const text = await shown.evaluate(withoutCheckWords)
      assert.deepEqual(text.match(AUDITORS_TERMS), null, `${name} reads terms for auditors on ${screen}`)
      const warnings = await shown.locator(WARNINGS).filter({ visible: true }).allInnerTexts()
      assert.equal(warnings.length, warning ? 1 : 0, `warnings for ${name} on ${screen}: ${warnings.join(' --- ')}`)
      if (warning) assert.match(warnings[0], warning)
    },
    // studies also has axe check the screen, and keeps its pictures if they are wanted.
    async studies(screen, warning) {
      await who.seen(screen)
      await who.reads(screen, warning)
    },
    // votes follows the overview's To do to the one proposal that waits. look may inspect the proposal's page.
    async votes(how = 'Accept', look) {
      await who.go('Overview')
      await who.link('Review and vote').click()
      await who.button(how).waitFor()
      await look?.()
      await who.choose(how)
      await who.signs('Sign and send', look && `vote-${how.toLowerCase()}`)
      await who.sees(`The vote of ${name} is in the ledger`)
    },
    async signs(how, screen) {
      await who.dialog.getByText('Details for auditors', { exact: true }).waitFor()
      await (screen ? who.studies(screen) : who.reads(how))
      await who.sign(how)
    },
  })
}

// verdict presses Verify.
export async function verdict(page, want) {
  const box = page.locator('[data-verdict]')
  await box.waitFor({ state: 'detached' }) // the input has changed
  await page.getByRole('button', { name: 'Verify', exact: true }).click()
  assert.equal(await box.getAttribute('data-verdict'), want, await box.innerText())
}

export const steps = () => laptops.reduce((sum, who) => sum + who.steps, 0)

// aside runs checks that are not on the members' way, so their steps do not count.
export async function aside(checks) {
  const before = laptops.map(who => who.steps)
  await checks()
  for (const [i, who] of laptops.entries()) who.steps = before[i] ?? 0
}

// expectOutages lets the browsers' requests fail from now on, as they do without the server or the nodes.
export function expectOutages() {
  for (const who of laptops) who.expected.push(/net::ERR_(?!CERT)|status of 50[234]|status of 40[149] .*\/(tunnels|events)/)
}

export function checkRequests() {
  for (const who of laptops) {
    assert.deepEqual(who.faults(), [], who.name)
    for (const r of who.requests) {
      assert.ok(!/PRIVATE KEY/.test(r.postData() ?? ''), 'no private key in any request')
      assert.ok(!/invite.*[A-Z2-7]{26}/.test(r.url()), 'no secret in any address that is requested')
    }
  }
}

// describe prints what everybody sees.
export async function describe() {
  for (const who of laptops.filter(p => !p.page.isClosed())) {
    console.error(`\n${who.name} at ${who.page.url()}\n${who.faults().join('\n')}`)
    console.error((await who.page.locator('main, [role=dialog]').allInnerTexts()).join(' --- ').replace(/\s+/g, ' ').slice(0, 2500))
    if (shots) await who.page.screenshot({ path: `${shots}/failed-${who.name}.png` })
  }
}
