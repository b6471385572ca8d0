// Builds the portal's pages with the mutants in them, and gives them to a browser in the place of the server's.
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'

const root = join(import.meta.dirname, '../../../portal')

export async function serveMutants(context, overlay, outDir) {
  const { Replace: replaced } = JSON.parse(readFileSync(overlay))
  const vite = await import(createRequire(join(root, 'package.json')).resolve('vite'))
  const load = file => (replaced[file] ? readFileSync(replaced[file], 'utf8') : undefined)
  await vite.build({ root, logLevel: 'error', plugins: [{ name: 'overlay', enforce: 'pre', load }], build: { outDir } })

  await context.route('**/portal/**', route => {
    if (route.request().isNavigationRequest()) return route.fulfill({ path: join(outDir, 'index.html') })
    const path = join(outDir, new URL(route.request().url()).pathname.replace('/portal/', ''))
    return existsSync(path) ? route.fulfill({ path }) : route.fallback()
  })
}

// switchMutant tells a page which check is off now.
export async function switchMutant(page) {
  const checkOff = readFileSync(process.env.SYNOD_CHECK_OFF, 'utf8')
  await page.evaluate(name => {
    globalThis.checkOff = name
  }, checkOff)
}
