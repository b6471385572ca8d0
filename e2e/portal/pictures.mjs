// Pictures of every screen at 390, 1280 and 1920 px, light and dark, of the service that
// stage.mjs keeps. Each is checked as in the stories.
//
// usage: node pictures.mjs STAGE-DIR OUT-DIR [SCREEN…]; DIST=1 shows the files of portal/dist
// instead of the program's, which `npx vite build` in portal makes in seconds
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { check, launch, open } from './browser.mjs'

const [dir, out, ...wanted] = process.argv.slice(2)
const stage = JSON.parse(readFileSync(join(dir, 'stage.json'), 'utf8'))
const { origin } = new URL(stage.portal)
const state = join(dir, 'session.json')
const dist = join(import.meta.dirname, '../../portal/dist')
mkdirSync(out, { recursive: true })

const inside = (process.env.PAGES ?? 'app,console,requests,tables,metrics,logs,proposals,proposals/new,members,access,ledger,backups,nodes,incidents,upgrades,recovery,settings').split(',')
const screens = [
  ['networks', 'networks'], ['wizard', 'networks/new'], ['overview', 'networks/bank'],
  ...inside.map(p => [p.replace('/', '-'), `networks/bank/${p}`]),
  ['proposal', async page => {
    await page.goto(`${origin}/portal/networks/bank/proposals`)
    await page.locator('main [data-row]').first().click()
  }],
  ['operation', async page => {
    await page.goto(`${origin}/portal/networks/bank/settings`)
    await page.locator('main a[href*="/operations/"]').last().click()
  }],
  ['people', 'people'], ['alerts', 'alerts'], ['activity', 'activity'], ['verify', 'verify'], ['verify-ledger', 'verify/ledger'], ['verify-evidence', 'verify/evidence'], ['keys', 'keys'], ['preferences', 'settings'], ['docs', 'docs'], ['docs-page', 'docs/backups'],
].filter(([name]) => !wanted.length || wanted.includes(name))

const browser = await launch()
const headers = {}
async function session() {
  const s = await open(browser, origin, existsSync(state) ? { storageState: state } : {})
  if (process.env.DIST) {
    await s.context.route(u => u.pathname.startsWith('/portal') && !u.pathname.startsWith('/portal/v1'), async route => {
      const at = new URL(route.request().url()).pathname.replace(/^\/portal\/?/, '')
      const file = join(dist, extname(at) ? at : 'index.html')
      const type = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.wasm': 'application/wasm' }[extname(file)] ?? 'application/octet-stream'
      await route.fulfill({ body: readFileSync(file), headers: { ...headers, 'content-type': type } })
    })
  }
  return s
}
const first = await open(browser, origin, existsSync(state) ? { storageState: state } : {})
const answer = await first.page.goto(existsSync(state) ? `${origin}/portal/networks` : stage.portal)
for (const k of ['content-security-policy', 'cross-origin-opener-policy', 'referrer-policy']) headers[k] = answer.headers()[k] ?? ''
await first.page.getByRole('heading', { name: 'Networks' }).waitFor()
writeFileSync(state, JSON.stringify(await first.context.storageState({ indexedDB: true })))
await first.context.close()

const began = Date.now()
const faults = []
const queue = [...screens]
const work = async () => {
  const s = await session()
  const { page } = s
  for (let next = queue.shift(); next; next = queue.shift()) {
    const [name, path] = next
    try {
      await page.setViewportSize({ width: 1280, height: 800 })
      if (typeof path === 'function') await path(page)
      else await page.goto(`${origin}/portal/${path}`)
      await page.locator('h1').waitFor()
      await page.waitForTimeout(name === 'metrics' ? 5000 : 900)
      await page.waitForFunction(() => !document.querySelector('.skeletons'))
      for (const width of [390, 1280, 1920]) {
        for (const colorScheme of ['light', 'dark']) {
          await page.emulateMedia({ colorScheme })
          await page.setViewportSize({ width, height: width === 390 ? 844 : width === 1280 ? 800 : 1080 })
          await page.waitForTimeout(120)
          await page.screenshot({ path: join(out, `${name}-${width}-${colorScheme}.png`), fullPage: name !== 'requests' && (width === 390 || !!process.env.FULL) }) // thousands of rows
          if (process.env.CHECK !== '0' && (width !== 1920)) await check(s, `${name} at ${width} px, ${colorScheme}`)
        }
      }
    } catch (e) {
      faults.push(`${name}: ${e.message}`)
    }
  }
  await s.context.close()
}
await Promise.all([work(), work()])
await browser.close()
console.log(`${screens.length * 6} pictures in ${((Date.now() - began) / 1000).toFixed(0)} s`)
if (faults.length) {
  console.error(faults.join('\n\n'))
  process.exitCode = 1
}
