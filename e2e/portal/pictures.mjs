// Pictures of the service that stage.mjs keeps, at 390, 1280 and 1920 px, light and dark: every screen in
// each state of portal/DESIGN.md, and the scenes of scenes.mjs. The states come from changed responses. What
// needs members' keys or lost nodes is pictured by the tests, with SHOTS=DIR.
//
// usage: node pictures.mjs STAGE-DIR OUT-DIR [SCREEN…]
//   DIST=1      see visit.mjs
//   ONLY=REGEXP only the pictures whose names match, such as 'failed|390'
//   NO_AXE=1    faster, without axe
import { mkdirSync } from 'node:fs'
import { launch, only, photograph } from './browser.mjs'
import { scenes } from './scenes.mjs'
import { signIn } from './visit.mjs'

const [dir, out, ...wanted] = process.argv.slice(2)
mkdirSync(out, { recursive: true })

const inside = 'app console requests tables metrics logs proposals members access ledger trust backups nodes incidents upgrades recovery settings'.split(' ')
// A screen is at a path, or behind a link of the page there. A still screen reads no data, so it has no states.
const screens = [
  { name: 'networks', path: 'networks' },
  { name: 'overview', path: 'networks/bank' },
  ...inside.map(name => ({ name, path: `networks/bank/${name}` })),
  { name: 'proposal', path: 'networks/bank/proposals?state=Open', link: '[data-row]' },
  { name: 'operation', path: 'networks/bank/settings', link: 'a[href*="/operations/"]' },
  ...['people', 'alerts', 'activity'].map(name => ({ name, path: name })),
  { name: 'preferences', path: 'settings' },
  { name: 'wizard', path: 'new-network', still: true },
  { name: 'proposals-new', path: 'networks/bank/proposals/new', still: true },
  ...['verify', 'verify/ledger', 'verify/evidence', 'verify/service', 'keys', 'invite', 'docs', 'docs/operate/backup'].map(path => ({ name: path.replaceAll('/', '-'), path, still: true })),
  ...scenes.map(scene => ({ ...scene, still: true })),
].filter(s => !wanted.length || wanted.includes(s.name))

const refuse = (status, code, message) => route => route.fulfill({ status, json: { error: { code, message, requestId: '5f0c2a9e' } } })
const fail = refuse(503, 'Unavailable', 'No node of the network responds.')
const emptied = (key, v) => (Array.isArray(v) ? [] : ({ endpoints: {}, paths: {}, total: 0 }[key] ?? v))

// The states, in an order in which one page can go through them. sign is what the page must show.
const problem = 'main [role=alert]'
const states = {
  loading: { sign: 'main h1, main .skeletons p:not(:text-matches("the page|managed service|network bank"))', respond: (route, held) => held.push(route) },
  forbidden: { sign: `${problem}:has-text("dana")`, respond: refuse(403, 'AuthorizationFailed', 'dana has no role that allows this.') },
  failed: { sign: `${problem}:has-text("No node")`, respond: fail },
  empty: {
    async respond(route) {
      const response = await route.fetch()
      const body = await response.text()
      await route.fulfill({ response, body: body.startsWith('{') && !route.request().url().includes('/actions') ? JSON.stringify(JSON.parse(body), emptied) : body })
    },
  },
  full: { respond: async route => route.fulfill({ response: await route.fetch() }) },
  partial: { sign: 'main .old', respond: fail }, // what the page has read stays
}
// The session, its events and the network itself always respond: without them, all screens look the same.
const data = /\/portal\/v1\/(?!session$|tickets$|events|networks\/bank$)/

const browser = await launch()
const { origin, visit } = await signIn(browser, dir)
const fault = text => {
  console.error(text)
  process.exitCode = 1
}

async function show(s, { name, path, link, still, play }) {
  const { page } = s
  let address = `${origin}/portal/${path}`
  if (link) {
    await page.goto(address)
    address = origin + (await page.locator(`main ${link}`).first().getAttribute('href'))
  }
  const held = []
  const isWanted = kind => [390, 1280, 1920].some(width => ['light', 'dark'].some(theme => only.test(`${name}-${kind}-${width}-${theme}`)))
  const all = still ? ['full'] : Object.keys(states)
  if (!all.some(isWanted)) return
  const kinds = all.filter(kind => kind === 'full' || isWanted(kind))
  let state = states[kinds[0]]
  const running = new Set()
  const respond = async route => {
    running.add(route)
    await Promise.resolve(state.respond(route, held)).catch(() => {}) // the page has gone on
    running.delete(route)
  }
  if (!still) await page.route(data, respond)
  await page.goto(address)
  for (const kind of kinds) {
    state = states[kind]
    held.splice(0).forEach(respond)
    await page.evaluate(() => document.activeElement?.blur())
    if (kind !== kinds[0]) await page.keyboard.press('r') // reads all data again
    const sign = state.sign ?? 'main:has(h1):not(:has(.skeletons, [role=alert], .old))'
    await page.locator(sign).first().waitFor({ timeout: 30_000 }).catch(() => fault(`${name}, ${kind}: the page has no ${sign}`))
    do await page.waitForTimeout(800)
    while (running.size)
    await play?.(page).catch(e => fault(`${name}: ${e.message}`))
    if (isWanted(kind)) (await photograph(s, `${name}-${kind}`, out)).forEach(fault)
  }
}

async function visitor(options) {
  const s = await visit(options)
  s.expected.push(/status of (401|403|410|503)/)
  s.page.setDefaultTimeout(30_000)
  return s
}

async function work() {
  const member = await visitor()
  for (let screen = screens.shift(); screen; screen = screens.shift()) {
    const s = screen.anonymous ? await visitor({ storageState: undefined }) : member
    await screen.before?.(s.page)
    await show(s, screen).catch(e => fault(`${screen.name}: ${e.message}`))
    await s.page.unroute(data)
    for (const f of new Set(s.faults())) {
      fault(`${screen.name}: ${f}`)
      s.expected.push({ test: other => other === f }) // told once
    }
    if (s !== member) await s.context.close()
  }
}
await Promise.all([work(), work(), work()])
await browser.close()
