// Formats and lints the TypeScript of the portal, the examples, the client, the web's API and e2e/ledger with Biome.
//
// usage: node lint.mjs         checks, as make lint does
//        node lint.mjs fix     formats, and corrects what can be corrected
//
// Files that are older than these rules stay as they are until somebody changes them: old.json has
// their hashes. The line of a file that was changed is gone after "fix".
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { install } from './install.mjs'

const here = dirname(fileURLToPath(import.meta.url))
const list = join(here, 'old.json')
const old = JSON.parse(readFileSync(list, 'utf8'))
const hash = f => createHash('sha256').update(readFileSync(join(here, f))).digest('hex').slice(0, 16)
const all = readdirSync(join(here, 'src'), { recursive: true }).map(f => `src/${f}`).filter(f => /\.tsx?$/.test(f)).sort()
const untouched = all.filter(f => old[f] === hash(f))
const files = all.filter(f => !untouched.includes(f))

install()
const fix = process.argv[2] === 'fix'
const biome = (cwd, names) => spawnSync(join(here, 'node_modules/.bin/biome'), ['check', ...(fix ? ['--write'] : []), '--error-on-warnings', ...names], { cwd, stdio: 'inherit' }).status ?? 1
const status = Math.max(biome(here, files), ...['../examples', '../clients/typescript', '../tools/web-api', '../e2e/ledger/js', '../internal/script/db', '../internal/lab/bench/register', '../internal/script/bundle/fetch'].map(dir => biome(join(here, dir), ['.'])))
if (fix) writeFileSync(list, `${JSON.stringify(Object.fromEntries(untouched.map(f => [f, old[f]])), null, 2)}\n`)
else if (status) console.error('Run: npm --prefix portal run format')
process.exit(status)
