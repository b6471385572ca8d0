// Chromium for the tests: pages that fail a test by any message on the console,
// any report of the content security policy and any request to another origin,
// checks by axe, and screenshots.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PASSPHRASE, typeWhenAsked } from './passphrase.mjs'

const require = createRequire(join(import.meta.dirname, '../../portal/package.json'))
const { chromium } = require('playwright-core')
const axe = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')

export const shots = process.env.SHOTS ?? ''
if (shots) mkdirSync(shots, { recursive: true })

// A test's pages live for seconds, so optimising their code costs more than it saves. Most functions of the
// verifier never run in one page, and need no validation there.
const thrifty = [
  '--js-flags=--disable-optimizing-compilers --wasm-lazy-validation --single-threaded-gc --min-semi-space-size=32',
  '--disable-smooth-scrolling',
]

const installed = () => execFileSync(join(import.meta.dirname, '../../tools/browser'), { encoding: 'utf8' }).trim()

// launch starts a browser. A measurement needs it asShipped.
export async function launch({ asShipped = false, args = [], executablePath = installed() } = {}) {
  const quiet = ['--disable-gpu', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-dev-shm-usage']
  return chromium.launch({
    executablePath,
    args: [...quiet, ...(asShipped ? [] : thrifty), ...args],
  })
}

// open makes a context of its own, which is a browser of its own to the page. It asks for reduced motion,
// because one turning icon has the processor draw 60 frames a second.
export async function open(browser, url, { typesPassphrase = true, ...options } = {}) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1280, height: 800 }, acceptDownloads: true, reducedMotion: 'reduce', ...options })
  if (typesPassphrase) await context.addInitScript(typeWhenAsked, PASSPHRASE)
  const page = await context.newPage()
  const faults = []
  const requests = []
  const expected = [] // regular expressions of faults that the test provokes
  page.on('console', m => {
    if (['error', 'warning'].includes(m.type())) faults.push(`console ${m.type()}: ${m.text()} ${m.location().url}`)
  })
  page.on('pageerror', e => faults.push(`exception: ${e.stack}`))
  page.on('request', r => {
    requests.push(r)
    const at = new URL(r.url())
    if (!['data:', 'blob:'].includes(at.protocol) && at.origin !== new URL(url).origin) faults.push(`request to ${r.url()}`)
  })
  page.setDefaultTimeout(Number(process.env.TIMEOUT ?? 180000)) // enough for a network to open on a busy machine
  return {
    context, page, requests, expected,
    faults: () => faults.filter(f => !expected.some(e => e.test(f))),
  }
}

const readPin = network => new Promise(done => {
  indexedDB.open('synod').onsuccess = e => {
    e.target.result.transaction('pins').objectStore('pins').get(network).onsuccess = got => done(got.target.result)
  }
})

// pinned waits for work that a page does in the background, and that shows only in its pin.
export async function pinned(page, network, isDone) {
  const end = Date.now() + 180e3
  while (!isDone((await page.evaluate(readPin, network)) ?? {})) {
    assert.ok(Date.now() < end, `the pin of ${network} does not satisfy ${isDone}`)
    await page.waitForTimeout(100)
  }
}

// check looks at what the page is now: axe without serious findings, nothing
// wider than the window, and no faults.
export async function check(s, name) {
  await s.page.evaluate(() => Promise.all(document.getAnimations().filter(a => a.effect.getTiming().iterations !== Infinity).map(a => a.finished.catch(() => {}))))
  if (!process.env.NO_AXE) await passesAxe(s, name)
  await fits(s, name)
  assert.deepEqual(s.faults(), [], `faults on ${name}: ${s.faults().join('; ')}`)
}

async function passesAxe({ page }, name) {
  if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(axe)
  const found = await page.evaluate(async () => {
    // A finding has the impact of its rule, so the lesser rules need not run.
    const lesser = globalThis.axe._audit.rules.filter(rule => ['minor', 'moderate'].includes(rule.impact))
    const rules = Object.fromEntries(lesser.map(rule => [rule.id, { enabled: false }]))
    const r = await globalThis.axe.run(document, { resultTypes: ['violations'], rules })
    return r.violations.filter(v => ['serious', 'critical'].includes(v.impact)).map(v => `${v.id}: ${v.nodes.map(n => n.html.slice(0, 160)).slice(0, 3).join(' | ')}`)
  })
  assert.deepEqual(found, [], `axe on ${name}: ${found.join('; ')}`)
}

async function fits({ page }, name) {
  const wide = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth)
  assert.ok(wide <= 0, `${name} scrolls sideways by ${wide} px`)
}

// picture keeps what a window shows, as docs/images has it.
export async function picture(s, name) {
  await s.page.evaluate(() => document.activeElement?.blur())
  await s.page.screenshot({ path: join(shots, `${name}.png`) })
}

const windows = [[390, 844], [1920, 1080], [1280, 800]]

// only selects pictures by their names.
export const only = new RegExp(process.env.ONLY ?? '')

// photograph keeps a page at three widths, light and dark, without loading it again. axe runs once for each
// theme. It returns the faults that it found.
export async function photograph(s, name, dir) {
  const { page } = s
  const faults = []
  const checked = new Set() // themes: light on a phone, dark on a desk
  const whole = !(await page.getByRole('dialog').count())
  for (const [width, height] of windows) {
    for (const colorScheme of width === 390 ? ['light', 'dark'] : ['dark', 'light']) {
      const file = `${name}-${width}-${colorScheme}`
      if (!only.test(file)) continue
      if (page.viewportSize().width !== width) await page.setViewportSize({ width, height })
      await page.emulateMedia({ colorScheme })
      await page.evaluate(() => new Promise(drawn => {
        scrollTo(0, 0) // else the side bar lies in the middle of the picture
        requestAnimationFrame(() => requestAnimationFrame(drawn))
      }))
      await page.screenshot({ path: join(dir, `${file}.png`), caret: 'initial', ...(whole && { fullPage: true, clip: { x: 0, y: 0, width, height: 3000 } }) })
      const withAxe = !process.env.NO_AXE && !checked.has(colorScheme) && (width > 390 || colorScheme === 'light')
      if (withAxe) checked.add(colorScheme)
      await (withAxe ? check : fits)(s, file).catch(e => faults.push(e.message))
    }
  }
  return faults
}

// kept photographs a moment of a test, if pictures are wanted.
export async function kept(s, name) {
  if (shots) assert.deepEqual(await photograph(s, name, shots), [])
}

// The narrow view comes first, because a page that scrolls sideways shows there.
const views = [[360, 'light'], [1280, 'light'], [1280, 'dark']].slice(0, Number(process.env.VIEWS ?? 3))

// look is check in each of these views, with pictures if wanted.
export async function look(s, name) {
  if (shots) return kept(s, name)
  const { page } = s
  for (const [width, scheme] of views) {
    await page.setViewportSize({ width, height: 800 })
    await page.emulateMedia({ colorScheme: scheme })
    await page.evaluate(() => new Promise(drawn => requestAnimationFrame(() => requestAnimationFrame(drawn))))
    await check(s, `${name} at ${width} px, ${scheme}`)
  }
  await page.setViewportSize({ width: 1280, height: 800 })
  await page.emulateMedia({ colorScheme: 'light' })
}
