// The part of entries.mjs that notarizes a file, finds it again, and verifies it offline.
import assert from 'node:assert/strict'
import { createHash, createHmac } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hands, look } from './apps.mjs'
import { kept } from './browser.mjs'

// Several pieces of the page's reader, and the last one is short.
const content = createHash('shake256', { outputLength: 2_500_001 }).update('scan').digest()

// drop drags a file from the disk, as a person does: a page cannot make such an event itself.
async function drop({ context, page }, target, file) {
  await target.scrollIntoViewIfNeeded()
  const { x, y } = await target.boundingBox()
  const session = await context.newCDPSession(page)
  const data = { items: [], files: [file], dragOperationsMask: 1 }
  for (const type of ['dragEnter', 'dragOver', 'drop']) await session.send('Input.dispatchDragEvent', { type, x: x + 2, y: y + 2, data })
  await session.detach()
}

// notarize begins and ends on the page of entries. It returns what verifyOffline needs.
export async function notarize(me, { dir, save, writer }) {
  const { page } = me
  const { button, dialog } = hands(me)
  const file = join(dir, 'scan.bin')
  writeFileSync(file, content)
  const heading = page.getByRole('heading', { name: 'Entries', level: 1 })
  const recorded = dialog.getByText('records this file')
  const unknown = dialog.getByText('lists no entry with this digest')
  const sentBefore = me.requests.length

  await drop(me, heading, file)
  await dialog.getByText(createHash('sha256').update(content).digest('hex')).waitFor()
  await unknown.waitFor()
  await button('Notarize file').click()
  await recorded.waitFor()
  const plain = await save('Download receipt', 'plain.json')
  await button('Close').click()
  await dialog.waitFor({ state: 'detached' })

  await drop(me, heading, file)
  await recorded.waitFor()
  await dialog.getByText(writer).waitFor()
  await look(me, 'notarize-found')

  await dialog.getByText('New salt').click()
  await dialog.getByText('Download the salt first').waitFor()
  await kept(me, 'notarize-salt')
  const salt = await save('Download salt', 'scan.salt')
  assert.match(salt, /^[0-9a-f]{64}\n$/)
  await button('Notarize file').click()
  await recorded.waitFor()
  const salted = await save('Download with metadata', 'salted.json')
  const hmacSha256 = createHmac('sha256', Buffer.from(salt.trim(), 'hex')).update(content).digest('hex')
  assert.equal(JSON.parse(salted).applicationClaims[0].ledgerEntry.contents, JSON.stringify({ hmacSha256 }))
  await button('Close').click()

  await button('Notarize or find a file').click()
  await dialog.getByText('Saved salt').click()
  await dialog.getByLabel('Salt file').setInputFiles(join(dir, 'scan.salt'))
  await dialog.getByLabel('File of any kind').setInputFiles(file)
  await dialog.getByText(hmacSha256).waitFor()
  await recorded.waitFor()
  await button('Close').click()

  const sent = me.requests.slice(sentBefore).reduce((n, r) => n + (r.postDataBuffer()?.length ?? 0), 0)
  assert.ok(sent < content.length / 5, `the page has sent ${sent} bytes`)
  return { file, plain, salted, salt, writer }
}

// hide does what `synod entry get --hide-contents` does.
function hide(receipt) {
  const { applicationClaims: [{ ledgerEntry: e }], ...rest } = JSON.parse(receipt)
  const mac = text => createHmac('sha256', Buffer.from(e.secretKey, 'base64')).update(text).digest()
  const value = createHash('sha256').update(mac(e.collectionId)).update(mac(e.contents)).digest('hex')
  return JSON.stringify({ ...rest, applicationClaims: [{ kind: 'ClaimDigest', digest: { protocol: e.protocol, value } }] })
}

// verifyOffline needs verify.html with the service's certificate entered, and leaves no file chosen.
export async function verifyOffline(auditor, { file, plain, salted, salt, writer }) {
  const { page } = auditor
  const { button } = hands(auditor)
  const choose = (label, buffer) => page.getByLabel(label).setInputFiles({ name: 'chosen', mimeType: 'text/plain', buffer: Buffer.from(buffer) })
  const receipt = text => page.getByLabel('Receipt', { exact: true }).fill(text)
  const verdict = page.locator('[data-verdict]')
  const expect = async (kind, text) => {
    await verdict.waitFor({ state: 'detached' }) // the input has changed
    await button('Verify').click()
    await verdict.getByText(text).first().waitFor()
    assert.equal(await verdict.getAttribute('data-verdict'), kind, text)
  }

  await receipt(hide(plain))
  await expect('verified', 'It proves no contents')
  await drop(auditor, page.getByText('Notarized file'), file)
  await expect('refused', 'hides its entry')
  await receipt(plain)
  await expect('verified', 'exactly this file: scan.bin')
  await receipt(salted)
  await expect('refused', 'made with a salt')
  await choose('Salt file', '0'.repeat(64))
  await expect('refused', 'or the salt is of another file')
  await choose('Salt file', Buffer.from(`\ufeff${salt.trim().toUpperCase()}\r\n`, 'utf16le'))
  await expect('verified', 'exactly this file')
  await verdict.getByText(writer).waitFor()
  await look(auditor, 'notarize-offline')
  await receipt(salted.replace(writer, 'mallory'))
  await expect('refused', 'writer, time or tags were changed')
  await receipt(salted)
  const changed = readFileSync(file)
  changed[changed.length - 1] ^= 1
  await choose('Notarized file', changed)
  await expect('refused', 'The file was changed')
  await kept(auditor, 'notarize-changed')
  await button('Remove').click()
  await expect('verified', 'no file was compared')

  await choose('Receipt file', '{"export":{},"contents":"a"}\n{"manifest":{}}\n')
  await page.getByRole('alert').getByText('synod entry verify').waitFor()
  await receipt(plain)
}
