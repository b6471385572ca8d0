// The kit's part for browsers, in the page of testdata/notes.
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { enrol, govern, launch, look, service, synod, useKey, visit } from './harness.mjs'

const browser = await launch()
try {
  const s = await visit(browser, process.argv[2])
  const { page } = s
  const save = async note => {
    await page.getByLabel('Note', { exact: true }).fill(note)
    await page.getByRole('button', { name: 'Save' }).click()
  }
  await look(s, 'kit-start')

  await page.getByLabel('Or your certificate and key files').setInputFiles([`${service.users[0]}_cert.pem`, `${service.members[0]}_privk.pem`])
  await page.getByRole('button', { name: 'Import key' }).click()
  await page.getByText('The key does not match the certificate.').waitFor()

  await enrol(s, "Zoë's Bank", { role: 'writer' })
  const certificate = new X509Certificate(await page.locator('[data-certificate]').getAttribute('data-certificate'))
  assert.equal(certificate.subject, "CN=Zoë's Bank")
  assert.ok(certificate.verify(certificate.publicKey), 'OpenSSL accepts the signature of the certificate')
  await save('<b>one</b>')
  await page.getByRole('table', { name: 'Hello' }).getByText('é + <b>one</b>').waitFor()
  await page.getByText('How to get access').click()
  await page.getByText(`synod user add zoë-s-bank_cert.pem --data '{"role":"writer"}'`).waitFor()
  await look(s, 'kit-notes')

  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Receipt' }).click()])
  await download.saveAs(join(service.dir, 'receipt.cose'))
  synod('receipt', 'verify', 'receipt.cose', '--service-cert', service.service_cert)

  const id = await useKey(s, service.users[0])
  await save('two')
  await page.getByText('é + two').waitFor()
  assert.equal(await page.getByRole('row').count(), 2, 'only the heading and the note of this user')

  govern('user', 'remove', id)
  await save('three')
  await page.getByText('The members have not added your key yet.').waitFor()

  page.once('dialog', dialog => dialog.accept())
  await page.getByRole('button', { name: 'Delete key' }).click()
  await page.getByRole('option', { name: 'user0' }).waitFor({ state: 'detached' })
  assert.deepEqual(await page.getByRole('option').allTextContents(), ["Zoë's Bank"])
  assert.deepEqual(s.faults(), [])
} finally {
  await browser.close()
}
