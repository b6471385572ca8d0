// Somebody with a browser of their own, and what every member does there. Steps are counted in the
// page: each click on a control, and each field that gets a value.
import assert from 'node:assert/strict'
import { check, kept, look, open, pinned, shots } from './browser.mjs'
import { entryOf, linkTo } from './navigation.mjs'
import { pressToSign } from './passphrase.mjs'

function countSteps() {
  let field
  let lockBar
  let unlockedAt = Infinity
  new MutationObserver(() => {
    const text = document.querySelector('section[aria-label="Lock"]')?.textContent
    if (text && text !== lockBar) unlockedAt = performance.now()
    lockBar = text
  }).observe(document, { childList: true, characterData: true, subtree: true })
  // A key locks itself after the time that its form names. Only a slow machine needs that long, and the steps must not depend on it.
  function asksAfterExpiry(form) {
    const minutes = form?.textContent.match(/stays unlocked in this tab for (\d+) minutes/)?.[1]
    return minutes && performance.now() - unlockedAt >= minutes * 60_000
  }
  addEventListener('click', e => e.isTrusted && e.target.closest('a, button, summary') && globalThis.countStep(), true)
  addEventListener('input', e => {
    if (e.target !== field && !asksAfterExpiry(e.target.closest('form[data-unlock]'))) globalThis.countStep()
    field = e.target
  }, true)
}

// One page is in front at a time, as if they were tabs. The others stop polling, and a page that comes
// to the front reads its data at once: that saves most of the test's time.
let inFront
const show = (page, value) => page?.evaluate(value => {
  Object.defineProperty(document, 'visibilityState', { value, configurable: true })
  document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))
}, value).catch(() => {}) // it is closed, or loads anew

function toFront(page) {
  if (page === inFront) return
  show(inFront, 'hidden')
  show(page, 'visible')
  inFront = page
}

// The most words that a screen shows while nothing is unfolded.
const wordsMax = {
  'empty wizard': 245,
  'sample of four-eyes': 105,
  'sample of shared-risk': 155,
  'sample of registry': 70,
  'accepted sample of four-eyes': 170, // with two members
  'accepted sample of registry': 150, // with three members
}

const signed = new Set() // kinds of messages whose dialog has its pictures

export async function person(browser, origin, name, options = {}) {
  const s = await open(browser, origin, options)
  const { page } = s
  const dialog = page.getByRole('dialog')
  const main = page.getByRole('main')
  const front = (at = page) => {
    toFront(page)
    return at
  }
  const button = (text, at) => front(at).getByRole('button', { name: text, exact: true })
  const link = (text, at = main) => front(at).getByRole('link', { name: text, exact: true })
  const entry = text => entryOf(front(), text)
  let voted = '' // the last proposal, which a list may still show as open
  async function keepDialog() {
    await dialog.getByText('Details for auditors', { exact: true }).waitFor()
    const kind = (await dialog.getByRole('heading').first().innerText()).split(/\W/)[0].toLowerCase()
    if (signed.has(kind)) return
    signed.add(kind)
    await kept(s, `sign-${kind}`)
  }
  const me = {
    ...s, name, origin, dialog, front, button, link, entry, steps: 0,
    row: text => front(main).getByRole('row').filter({ hasText: text }),
    sees: text => front().getByText(text).first().waitFor(),
    seen: screen => (shots ? look : check)(s, screen),
    kept: screen => kept(s, screen),
    // isBrief checks the dialog or page that is shown against its limit of words, and that it shows no whole hash or key.
    async isBrief(screen) {
      const text = await ((await dialog.count()) ? dialog : main).innerText()
      const words = text.trim().split(/\s+/).length
      assert.ok(words <= wordsMax[screen], `${screen} has ${words} words, want at most ${wordsMax[screen]}: ${text}`)
      assert.doesNotMatch(text, /\w{64}/, screen)
    },
    pinned: (network, isDone) => pinned(front(), network, isDone),
    // go opens a page by the side bar and its tabs, unless that page is shown.
    async go(text) {
      if (/^(Networks|Alerts|People and access|Activity|Verify|Keys)$/.test(text) && /\/networks\/./.test(page.url())) return me.menu(text)
      const way = await linkTo(front(), text)
      if ((await way.getAttribute('href')) !== new URL(page.url()).pathname) await way.click()
    },
    async menu(text) {
      await button(/^Signed in as/).click()
      await page.getByRole('menuitem', { name: text }).click()
    },
    async openNetwork() {
      await me.go('Networks')
      await link('bank').first().click()
    },
    async sign(how = /^(Sign and send|Propose only)$/) {
      if (shots) await keepDialog()
      await pressToSign(button(how, dialog))
      await dialog.waitFor({ state: 'detached' })
    },
    // open follows a link from outside the portal, which is a step that the page cannot see.
    async open(address) {
      me.steps++
      await front().goto(address)
    },
    // activated waits until the key has activated its member, without a step.
    activated: () => front().getByText(`${name} is active.`).waitFor(),
    // join is for a key that was not created for the invitation. charter is the path of the founder's file.
    async join(charter) {
      await button(`Join as ${name}`).click()
      if (charter) {
        await dialog.getByLabel(/^File from the founder/).setInputFiles(charter)
        await dialog.getByText('as its founder has set it up').waitFor()
      }
      await pressToSign(button('Join', dialog))
      await me.activated()
    },
    // approve approves the recovery that is shown.
    async approve({ loss = false } = {}) {
      if (loss) await front().getByLabel(/accept the loss of \d+ transaction/i).check()
      await pressToSign(button(`Approve as ${name}`))
    },
    // checkCode returns the words of the first code in a part of the page.
    checkCode: (at = main) => front(at).locator('.codes').first().innerText(),
    // choose opens the dialog of a vote once the member can read what would change, which moves the buttons.
    async choose(how) {
      await button(how).waitFor()
      await page.getByText('Calculating what would change').first().waitFor({ state: 'detached' })
      await button(how).click()
    },
    // vote votes on the proposal that is shown.
    async vote(how = 'Accept') {
      await me.choose(how)
      await me.sign()
      await me.sees(`The vote of ${name} is in the ledger`)
      voted = new URL(page.url()).pathname
    },
    // review goes to the one open proposal.
    async review() {
      await me.go('Proposals')
      await main.getByRole('row').filter({ has: page.getByRole('cell', { name: 'Open', exact: true }) }).locator(`a:not([href="${voted}"])`).click()
    },
  }
  await s.context.exposeFunction('countStep', () => me.steps++)
  await s.context.addInitScript(countSteps)
  return me
}
