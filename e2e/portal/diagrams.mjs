// Checks that a page of the manual uses each diagram, and that the portal can show it there.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'

const docs = new URL('../../docs/', import.meta.url)

export async function checkDiagrams(page, origin) {
  const pages = readdirSync(docs, { recursive: true }).filter(f => f.endsWith('.md') && !f.startsWith('internals'))
  const diagrams = readdirSync(new URL('images', docs)).filter(f => f.endsWith('.svg'))
  assert.ok(diagrams.length > 0, 'docs/images has no diagram')
  for (const diagram of diagrams) {
    const file = pages.find(f => readFileSync(new URL(f, docs), 'utf8').includes(`images/${diagram})`))
    assert.ok(file, `no page uses ${diagram}`)
    await page.goto(`${origin}/portal/docs/${file.replace(/(^index)?\.md$/, '')}`)
    const image = page.locator(`article img[src*="/${diagram.replace('.svg', '-')}"]`).first()
    await image.evaluate(img => img.decode()) // rejects if the file is missing, blocked or malformed
    assert.ok(await image.getAttribute('alt'), `${file} does not describe ${diagram}`)
  }
}
