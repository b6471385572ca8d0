// Builds the package: dist from src, and verifier.wasm with Go.
//
// usage: node build.mjs            builds both
//        node build.mjs prepare    the same, but keeps a verifier.wasm that is there, as in a release's tag
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const here = dirname(fileURLToPath(import.meta.url))
// npm pack prints its result on the standard output.
const run = (cwd, command, ...args) => execFileSync(command, args, { cwd, stdio: ['ignore', 2, 2] })

if (process.argv[2] !== 'prepare' || !existsSync(join(here, 'verifier.wasm'))) {
  try {
    run(join(here, '../..'), 'go', 'run', './tools/client-wasm')
  } catch (error) {
    if (error.code === 'ENOENT') console.error("verifier.wasm needs Go. Install Go, or use a release's tag or file.")
    process.exit(1)
  }
}

copyFileSync(join(here, '../../LICENSE'), join(here, 'LICENSE'))

// The compiler takes seconds, so it runs only if its input has changed.
const inputs = ['tsconfig.json', 'package-lock.json', ...readdirSync(join(here, 'src')).map(name => `src/${name}`)]
const hash = createHash('sha256')
for (const name of inputs.sort()) hash.update(name).update(readFileSync(join(here, name)))
const [stamp, wanted] = [join(here, 'dist/.built'), hash.digest('hex')]
if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== wanted) {
  rmSync(join(here, 'dist'), { recursive: true, force: true })
  const manifest = createRequire(import.meta.url).resolve('typescript/package.json') // the package does not export bin/tsc
  run(here, process.execPath, join(dirname(manifest), 'bin/tsc'), '-p', '.')
  writeFileSync(stamp, wanted)
}
