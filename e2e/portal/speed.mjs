// Measures the portal in Chromium, for docs/internals/benchmarks.md: the first page as the server of stage.mjs
// sends it, and long lists with responses that this script makes up. Beside the time on the clock it
// prints the CPU time of the page's main thread, which other processes change much less.
//
// usage: node speed.mjs STAGE-DIR [first|networks|proposals|logs …]; DIST=1 (see visit.mjs) is for the lists
import { loadavg } from 'node:os'
import { launch } from './browser.mjs'
import { signIn } from './visit.mjs'

const FRAMES = 60
const [dir, ...wanted] = process.argv.slice(2)
const browser = await launch({ asShipped: true })
const { origin, visit } = await signIn(browser, dir)

const times = (n, make) => Array.from({ length: n }, (_, i) => make(i))
const quantile = (values, q) => values.toSorted((a, b) => a - b)[Math.ceil(q * values.length) - 1].toFixed(0)
function report(what, samples) {
  const of = key => `p50 ${quantile(samples.map(s => s[key]), 0.5)}, p95 ${quantile(samples.map(s => s[key]), 0.95)} ms`
  console.log(`${what} (${samples.length} times): cpu ${of('cpu')}; clock ${of('clock')}`)
}

// tab opens a browser with an empty cache.
async function tab(options) {
  const { page, context } = await visit(options)
  page.setDefaultTimeout(600_000)
  const cdp = await context.newCDPSession(page)
  await cdp.send('Performance.enable', { timeDomain: 'threadTicks' })
  const metric = async name => (await cdp.send('Performance.getMetrics')).metrics.find(m => m.name === name).value
  const cpu = async () => (await metric('TaskDuration')) * 1000
  const run = async expression => (await cdp.send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true })).result.value
  const frame = (code = '') => run(`${code}; new Promise(drawn => requestAnimationFrame(() => setTimeout(drawn)))`)
  const shows = text => page.waitForFunction(t => document.querySelector('main')?.textContent.includes(t), text, { polling: 100 })
  async function measure(what, n, step) {
    const samples = []
    for (let i = 0; i < n; i++) {
      const [used, began] = [await cpu(), performance.now()]
      await step(i)
      samples.push({ clock: performance.now() - began, cpu: (await cpu()) - used })
    }
    report(what, samples)
  }
  return {
    page, metric, cpu, run, frame, shows, measure,
    close: () => context.close(),
    scroll: (what, box, pixels) => measure(`${what}: scroll a frame`, FRAMES, () => frame(`${box}.scrollBy(0, ${pixels})`)),
    async type(what, text) {
      await page.locator('main input[type=search]').focus()
      await measure(`${what}: type a letter`, text.length, i => page.keyboard.press(text[i]).then(() => frame()))
    },
  }
}

async function first() {
  const samples = []
  let bytes
  for (let i = 0; i < 5; i++) {
    const t = await tab({ rebuilt: false })
    await t.page.addInitScript(() => {
      globalThis.listed = new Promise(ok => {
        const look = () => document.querySelector('[data-row]') && requestAnimationFrame(() => ok(performance.now()))
        new MutationObserver(look).observe(document, { childList: true, subtree: true })
      })
    })
    await t.page.goto(`${origin}/portal/networks`)
    samples.push({ clock: await t.run('listed'), cpu: await t.cpu() })
    bytes = await t.run('performance.getEntries().reduce((n, e) => n + (e.transferSize ?? 0), 0)')
    await t.close()
  }
  report(`first page, ${(bytes / 1000).toFixed(0)} kB`, samples)
}

async function networks() {
  const t = await tab()
  await t.page.route('**/v1/summary', async route => {
    const real = await (await route.fetch()).json()
    await route.fulfill({ json: { ...real, networks: times(1000, i => ({ ...real.networks[0], name: `branch-${(i * 7) % 1000}`, resourceId: `/${i}` })) } })
  })
  await t.page.goto(`${origin}/portal/networks`)
  await t.shows('1,000 rows')
  await t.scroll('1,000 networks', 'window', 100)
  await t.type('1,000 networks', 'branch-999')
  await t.page.unrouteAll({ behavior: 'ignoreErrors' })
  await t.close()
}

// The server sends proposals in pages. Here they come at once, as if somebody had asked for all pages.
async function proposals() {
  const t = await tab()
  const list = times(10_000, i => ({ id: String(i).padStart(64, '0'), title: `Add user ${i}`, state: 'Accepted', proposer: 'alice', at: 1.79e9 - i * 600, ballots: 2, for: 2, against: 0, voters: 3 }))
  const body = JSON.stringify({ proposals: list, total: list.length, from: 1, next: 0 })
  let shown = false
  await t.page.route(/\/governance\?/, route => shown || route.fulfill({ body }))
  await t.page.goto(`${origin}/portal/networks/bank/proposals`)
  await t.shows('10,000 rows')
  shown = true // the portal does not poll so many pages
  await t.scroll('10,000 proposals', 'window', 100)
  await t.frame('scrollTo(0, 0)')
  await t.measure('10,000 proposals: sort by title', 4, () => t.frame('document.querySelector("th button").click()'))
  await t.close()
}

// Each response overlaps the one before in time, as those of several nodes do.
async function logs() {
  const t = await tab()
  const line = i => ({ node: i % 3, level: 'info', time: new Date(1.79e12 + i - 100 * Math.floor(i / 5000)).toISOString(), text: `${i % 1000 ? 'Committed' : 'Snapshot at'} 2.${i}` })
  await t.page.route(/\/logs\?limit=/, route => {
    const cursor = new URL(route.request().url()).searchParams.get('cursor')
    const from = Number(cursor) || 0
    const value = times(cursor && from < 1e6 ? 5000 : 0, i => line(from + i))
    return route.fulfill({ json: { value, cursor: cursor && String(from + value.length) } })
  })
  await t.page.goto(`${origin}/portal/networks/bank/logs`)
  await t.page.getByLabel('From the oldest line').check()
  await t.measure('1,000,000 lines: read all', 1, () => t.shows('1,000,000 lines'))
  await t.scroll('1,000,000 lines', 'document.querySelector(".log")', -100)
  await t.type('1,000,000 lines', 'snapshot')
  await t.measure('1,000,000 lines: end the search', 1, () => t.shows('1,000 of 1,000,000 lines'))
  console.log(`1,000,000 lines: ${((await t.metric('JSHeapUsedSize')) / 1e6).toFixed(0)} MB of memory`)
  await t.close()
}

try {
  for (const part of [first, networks, proposals, logs]) if (!wanted.length || wanted.includes(part.name)) await part()
  console.log(`Chromium ${browser.version()}, load ${loadavg()[0].toFixed(0)}`)
} finally {
  await browser.close()
}
