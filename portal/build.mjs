// Builds the portal into internal/managed/portal/dist: the manual by manual.mjs, the verifier by Go,
// and the screens by Vite, each file compressed. Go and Vite run only if one of their sources has changed.
// It checks no types: make types does.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { install } from './install.mjs'
import { packManual } from './manual.mjs'

const here = dirname(fileURLToPath(import.meta.url))
const root = dirname(here)
const dist = join(root, 'internal/managed/portal/dist')
const generated = join(here, 'generated')
const verifierPackage = './internal/managed/portal/verifier'
const wasmEnv = { ...process.env, GOOS: 'js', GOARCH: 'wasm', CGO_ENABLED: '0' }

// A visitor waits for the first page before anything shows. In bytes, compressed.
const firstPageMax = 200e3

const manual = 'manual.json.gz'

function* files(dir) {
  for (const e of readdirSync(dir, { withFileTypes: true })) {
    if (e.name === 'node_modules' || e.name === 'generated' || e.name === 'dist' || e.name === 'testdata') continue
    if (e.isDirectory()) yield* files(join(dir, e.name))
    else yield join(dir, e.name)
  }
}

const pictures = () => [...files(join(root, 'docs'))].filter(f => f.endsWith('.svg'))

// sources are the portal's own files, except those that reach no browser.
const sources = () => [...files(here)].filter(f => !/\.(md|test\.ts)$/.test(f))

// stamp is a hash over everything that the verifier and the screens depend on.
function stamp() {
  const h = createHash('sha256').update(process.version)
  const goVersion = execFileSync('go', ['env', 'GOVERSION']).toString()
  h.update(goVersion)
  // Go names the verifier's packages: with a list kept by hand, a change of a forgotten one left the old verifier in place.
  const ours = '{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.Dir}}/{{.}}{{println}}{{end}}{{range .EmbedFiles}}{{$.Dir}}/{{.}}{{println}}{{end}}{{end}}'
  const listed = execFileSync('go', ['list', '-buildvcs=false', '-deps', '-f', ours, verifierPackage], { cwd: root, env: wasmEnv })
  const goFiles = listed.toString().split('\n').filter(Boolean)
  const all = [...sources(), ...files(join(root, 'clients/typescript/src')), join(root, 'clients/typescript/package-lock.json'), ...pictures(), join(root, 'docs/reference/management-api.json'), join(root, 'internal/member/propdiff/titles.json'), join(root, 'internal/base/reboot/choices.json'), join(root, 'internal/member/checkwords/english.txt'), join(root, 'internal/consortium/tally/endings.json'), ...goFiles]
  for (const f of all.sort()) h.update(relative(root, f)).update(readFileSync(f))
  return h.digest('hex')
}

packManual(root, join(dist, manual))

const want = stamp()
const stampFile = join(dist, 'stamp')
if (existsSync(stampFile) && readFileSync(stampFile, 'utf8') === want) process.exit(0)

install()

await import('./schema.mjs')
// These packages spend their time in signatures, so inlining only makes them larger.
const notInlined = ['consortium', 'trust'].map(dir => `-gcflags=synod/internal/${dir}/...=-dwarf=false -l`)
execFileSync('go', ['build', '-trimpath', '-buildvcs=false', '-gcflags=all=-dwarf=false', ...notInlined, '-ldflags=-s -w', '-o', join(generated, 'verifier.wasm'), verifierPackage],
  { cwd: root, stdio: 'inherit', env: wasmEnv })
const goroot = execFileSync('go', ['env', 'GOROOT']).toString().trim()
cpSync(join(goroot, 'lib/wasm/wasm_exec.js'), join(generated, 'wasm_exec.js')) // of the same release as the module

const vite = await import('vite')
const react = (await import('@vitejs/plugin-react')).default
const out = join(here, 'dist')
await vite.build({ root: here, logLevel: 'warn', build: { outDir: out, emptyOutDir: true } })

// The standalone page: its script, its worker's and its style in one file, and
// the verifier in it as text.
const single = async (entry, name) => {
  const built = await vite.build({
    root: here, configFile: false, logLevel: 'warn', plugins: [react()], define: { 'process.env.NODE_ENV': '"production"' },
    build: { write: false, target: 'es2022', cssCodeSplit: false, lib: { entry: join(here, entry), formats: ['iife'], name, fileName: name } },
  })
  const [{ output }] = Array.isArray(built) ? built : [built]
  return {
    script: output.find(o => o.type === 'chunk').code,
    style: output.filter(o => o.fileName.endsWith('.css')).map(o => String(o.source)).join('\n'),
  }
}
const worker = await single('src/verify/worker.ts', 'worker')
const page = await single('src/standalone.tsx', 'standalone')
const sha = s => `'sha256-${createHash('sha256').update(s).digest('base64')}'`
const inline = s => s.replaceAll('</script', '<\\/script').replaceAll('<!--', '<\\!--')
const script = inline(page.script)
const ariaStyle = /sha256-([A-Za-z0-9+/=]+)/.exec(readFileSync(join(root, 'internal/managed/portal/static.go'), 'utf8').match(/ariaStyleHash = "(.*)"/)[0].replace('ariaStyleHash = "', 'sha256-'))[1]
const policy = `default-src 'none'; script-src ${sha(script)} 'wasm-unsafe-eval'; style-src ${sha(page.style)} 'sha256-${ariaStyle}'; worker-src blob:; img-src data:; base-uri 'none'; form-action 'none'`
const wasm = gzipSync(readFileSync(join(generated, 'verifier.wasm')), { level: 9 })
const html = readFileSync(join(here, 'verify.html'), 'utf8')
  .replace('<title>', `<meta http-equiv="Content-Security-Policy" content="${policy}">\n    <title>`)
  .replace('</head>', () => `<style>${page.style}</style>\n  </head>`)
  .replace('</body>', () => `<script type="text/plain" id="worker">${inline(worker.script)}</script>\n<script type="text/plain" id="wasm">@WASM@</script>\n<script>${script}</script>\n  </body>`)

for (const f of readdirSync(dist)) if (!['.gitignore', 'missing.html', manual].includes(f) && !f.endsWith('.go')) rmSync(join(dist, f), { recursive: true })
const sizes = {}
for (const f of files2(out)) {
  const name = relative(out, f)
  const b = gzipSync(readFileSync(f), { level: 9 })
  sizes[name] = b.length
  mkdirSync(dirname(join(dist, name)), { recursive: true })
  writeFileSync(join(dist, name + '.gz'), b)
}
// The standalone page goes without the verifier into the binary, which has that
// already and puts it in when it is asked for the page; the whole is for releases.
writeFileSync(join(dist, 'verify.html.gz'), gzipSync(html, { level: 9 }))
const whole = html.replace('@WASM@', () => wasm.toString('base64'))
writeFileSync(join(out, 'verify.html'), whole)
sizes['verify.html'] = gzipSync(whole, { level: 9 }).length

function* files2(dir) {
  for (const e of readdirSync(dir, { withFileTypes: true })) {
    if (e.isDirectory()) yield* files2(join(dir, e.name))
    else yield join(dir, e.name)
  }
}

const sum = test => Object.entries(sizes).filter(([n]) => test(n)).reduce((n, [, b]) => n + b, 0)

// The first page is the list of networks: what index.html names, and what that screen imports.
const first = new Set(['index.html'])
const follow = name => {
  if (first.has(name) || !(name in sizes)) return
  first.add(name)
  if (name.endsWith('.js')) for (const [, file] of readFileSync(join(out, name), 'utf8').matchAll(/from\s*["']\.\/([^"']+)["']/g)) follow(`assets/${file}`)
}
for (const [, name] of readFileSync(join(out, 'index.html'), 'utf8').matchAll(/(assets\/[^"]+)"/g)) follow(name)
follow(Object.keys(sizes).find(n => /^assets\/networks-.*\.js$/.test(n)))
const got = {
  first: sum(n => first.has(n)),
  style: sum(n => n.endsWith('.css')),
  all: sum(n => /\.(js|css|html)$/.test(n) && n !== 'verify.html'),
  verifier: sum(n => /verifier-.*\.wasm$/.test(n)),
  embedded: [...files2(dist)].reduce((n, f) => n + statSync(f).size, 0),
}
console.log(`portal: first page ${kb(got.first)}, style ${kb(got.style)}, whole ${kb(got.all)}, verifier ${kb(got.verifier)}, embedded ${kb(got.embedded)}, verify.html ${kb(sizes['verify.html'])} (compressed)`)
if (got.first > firstPageMax) {
  console.error(`portal: the first page is ${kb(got.first)}, over its budget of ${kb(firstPageMax)}: load more of it lazily`)
  process.exit(1) // without the stamp, or the next build would pass
}
writeFileSync(stampFile, want)

function kb(n) {
  return `${(n / 1000).toFixed(0)} kB`
}
