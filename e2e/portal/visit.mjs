// A signed-in visit to the service that stage.mjs keeps. With DIST=1 the pages come from portal/dist
// instead of the binary, and with DIST=DIR from there; `npx vite build` in portal makes them in seconds. The WebAssembly modules
// and the manual are always the binary's.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { open } from './browser.mjs'

const { DIST = '1' } = process.env
const dist = DIST === '1' ? join(import.meta.dirname, '../../portal/dist') : DIST
const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }

// signIn returns the server's origin, and a function that opens a new browser with the session.
export async function signIn(browser, dir) {
  const stage = JSON.parse(readFileSync(join(dir, 'stage.json'), 'utf8'))
  const [address] = /https:\S+/.exec(execFileSync(stage.binary, ['portal', '--data', stage.data], { encoding: 'utf8' }))
  const { origin } = new URL(address)
  const first = await open(browser, origin)
  const policy = (await first.page.goto(address)).headers()['content-security-policy']
  await first.page.getByRole('heading', { name: 'Networks' }).waitFor()
  const storageState = await first.context.storageState()
  await first.context.close()

  const fromDist = route => {
    const at = new URL(route.request().url()).pathname.replace(/^\/portal\/?/, '')
    const file = join(dist, /\.[a-z]+$/.test(at) ? at : 'index.html')
    return route.fulfill({ body: readFileSync(file), contentType: types[extname(file)], headers: { 'content-security-policy': policy } })
  }
  const visit = async ({ rebuilt = !!process.env.DIST, ...options } = {}) => {
    const s = await open(browser, origin, { storageState, ...options })
    if (rebuilt) await s.context.route(/\/portal\/(?!v1\/|manual\.json$|.*\.wasm$)/, fromDist)
    return s
  }
  return { origin, visit }
}
