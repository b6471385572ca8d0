// Pictures of every screen at 390, 1280 and 1920 px, light and dark, of the service that stage.mjs
// keeps, and one picture of each state of portal/DESIGN.md. The states come from changed answers.
//
// usage: node pictures.mjs STAGE-DIR OUT-DIR [SCREEN…]
//   DIST=1      see visit.mjs
//   ALL=1       each state at all widths, light and dark
//   ONLY=REGEXP only the pictures whose names match, such as 'failed|390'
//   AXE=REGEXP  the pictures that axe checks, by default all
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { check, launch } from './browser.mjs'
import { signIn } from './visit.mjs'

const [dir, out, ...wanted] = process.argv.slice(2)
const only = new RegExp(process.env.ONLY ?? '')
const withAxe = new RegExp(process.env.AXE ?? '')
mkdirSync(out, { recursive: true })

const inside = 'app console requests tables metrics logs proposals members access ledger backups nodes incidents upgrades recovery settings'.split(' ')
// A screen is at a path, or behind a link of the page there. A still screen reads no data, so it has no states.
const screens = [
  { name: 'networks', path: 'networks' },
  { name: 'overview', path: 'networks/bank' },
  ...inside.map(name => ({ name, path: `networks/bank/${name}` })),
  { name: 'proposal', path: 'networks/bank/proposals?state=Open', link: '[data-row]' },
  { name: 'operation', path: 'networks/bank/settings', link: 'a[href*="/operations/"]' },
  ...['people', 'alerts', 'activity'].map(name => ({ name, path: name })),
  { name: 'preferences', path: 'settings' },
  { name: 'wizard', path: 'networks/new', still: true },
  { name: 'proposals-new', path: 'networks/bank/proposals/new', still: true },
  ...['verify', 'verify/ledger', 'verify/evidence', 'keys', 'invite', 'docs', 'docs/backups'].map(path => ({ name: path.replace('/', '-'), path, still: true })),
].filter(s => !wanted.length || wanted.includes(s.name))

const heights = { 1280: 800, 1920: 1080, 390: 844 }
const looks = [1280, 1920, 390].flatMap(width => [[width, 'light'], [width, 'dark']])

const refuse = (status, code, message) => route => route.fulfill({ status, json: { error: { code, message, requestId: '5f0c2a9e' } } })
const fail = refuse(503, 'Unavailable', 'No node of the network answers.')
const emptied = (key, v) => (Array.isArray(v) ? [] : ({ endpoints: {}, paths: {}, total: 0 }[key] ?? v))

// The states, in an order in which one page can go through them. sign is what the page must show.
const problem = 'main [role=alert]'
const states = {
  loading: { look: [1280, 'light'], sign: 'main h1, main .skeletons p:not(:text-matches("the page|managed service|network bank"))', answer: (route, held) => held.push(route) },
  forbidden: { look: [1280, 'dark'], sign: `${problem}:has-text("dana")`, answer: refuse(403, 'AuthorizationFailed', 'dana has no role that allows this.') },
  failed: { look: [390, 'light'], sign: `${problem}:has-text("No node")`, answer: fail },
  empty: {
    look: [1280, 'light'],
    async answer(route) {
      const response = await route.fetch()
      const body = await response.text()
      await route.fulfill({ response, body: body.startsWith('{') && !route.request().url().includes('/actions') ? JSON.stringify(JSON.parse(body), emptied) : body })
    },
  },
  full: { answer: async route => route.fulfill({ response: await route.fetch() }) },
  partial: { look: [1280, 'dark'], sign: problem, answer: fail }, // what the page has read stays
}
// The session and the network itself always answer: without them, all screens look the same.
const data = /\/portal\/v1\/(?!session$|events|networks\/bank$)/

const browser = await launch()
const { origin, visit } = await signIn(browser, dir)
let pictures = 0
const fault = text => {
  console.error(text)
  process.exitCode = 1
}

async function take(s, prefix, [width, colorScheme]) {
  const name = `${prefix}-${width}-${colorScheme}`
  await s.page.emulateMedia({ colorScheme })
  await s.page.setViewportSize({ width, height: heights[width] })
  await s.page.waitForTimeout(200)
  await s.page.screenshot({ path: join(out, `${name}.png`), caret: 'initial', fullPage: true, clip: { x: 0, y: 0, width, height: 1600 } })
  pictures++
  if (withAxe.test(name)) await check(s, name).catch(e => fault(`${name}: ${e.message}`))
}

async function show(s, { name, path, link, still }) {
  const { page } = s
  let address = `${origin}/portal/${path}`
  if (link) {
    await page.goto(address)
    address = origin + (await page.locator(`main ${link}`).first().getAttribute('href'))
  }
  const held = []
  const looksOf = kind => (states[kind].look && !process.env.ALL ? [states[kind].look] : looks).filter(look => only.test([name, kind, ...look].join('-')))
  const kinds = still ? ['full'] : Object.keys(states).filter(kind => kind === 'full' || looksOf(kind).length)
  let state = states[kinds[0]]
  const running = new Set()
  const answer = async route => {
    running.add(route)
    await Promise.resolve(state.answer(route, held)).catch(() => {}) // the page has gone on
    running.delete(route)
  }
  await page.route(data, answer)
  await page.goto(address)
  for (const kind of kinds) {
    state = states[kind]
    held.splice(0).forEach(answer)
    await page.evaluate(() => document.activeElement?.blur())
    if (kind !== kinds[0]) await page.keyboard.press('r') // reads all data again
    const sign = state.sign ?? 'main:has(h1):not(:has(.skeletons, [role=alert]))'
    await page.locator(sign).first().waitFor({ timeout: 30_000 }).catch(() => fault(`${name}, ${kind}: the page has no ${sign}`))
    do await page.waitForTimeout(1200)
    while (running.size)
    for (const look of looksOf(kind)) await take(s, `${name}-${kind}`, look)
  }
}

async function work() {
  const s = await visit()
  s.expected.push(/status of (403|503)/)
  await s.page.goto(`${origin}/portal/networks`)
  await s.page.locator('h1').waitFor()
  for (let screen = screens.shift(); screen; screen = screens.shift()) {
    await show(s, screen).catch(e => fault(`${screen.name}: ${e.message}`))
    await s.page.unroute(data)
    for (const f of new Set(s.faults())) {
      fault(`${screen.name}: ${f}`)
      s.expected.push({ test: other => other === f }) // told once
    }
  }
  await s.context.close()
}
await Promise.all([work(), work(), work()])
await browser.close()
console.log(`${pictures} pictures in ${out}`)
