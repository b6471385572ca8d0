// Packs the pages of the manual into the one file that src/screens/docs.tsx fetches. No script of the portal
// names that file by a hash of its content, so a changed page needs no Vite.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

// readmes are the guides that lie beside their code.
const readmes = ['clients/python', 'examples/four-eyes', 'examples/invoices', 'examples/registry', 'examples/shared-risk'].map(dir => `${dir}/README.md`)

// pages returns the paths of the pages that the portal shows: of internals, only the benchmarks.
function pages(root) {
  const docs = readdirSync(join(root, 'docs'), { recursive: true }).map(f => f.replaceAll('\\', '/'))
  const shown = docs.filter(f => f.endsWith('.md') && !/^internals\/(?!benchmarks)/.test(f))
  return [...shown.map(f => `docs/${f}`), ...readmes].sort()
}

// Some rows of tables have a comment for internal/repocheck. The portal's search would find and show it.
const withoutMarks = text => text.replace(/^(\| [^|\n]+) <!-- \S+ -->/gm, '$1')

// packManual writes the pages as compressed JSON, by their paths without .md. The index has the empty path.
export function packManual(root, file) {
  const texts = pages(root).map(f => [f.replace(/^docs\//, '').replace(/(^index)?\.md$/, ''), withoutMarks(readFileSync(join(root, f), 'utf8'))])
  const packed = gzipSync(JSON.stringify(Object.fromEntries(texts)), { level: 9 })
  // Go may be compiling this file for another target of make, so an unchanged file stays untouched.
  if (existsSync(file) && packed.equals(readFileSync(file))) return
  writeFileSync(file, packed)
}
