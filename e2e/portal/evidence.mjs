// Evidence is verified in the browser, by keyboard: that of a node on the page Trust, and
// recorded evidence of real CPUs, with and without a server. Then an outsider audits the network.
//
// usage: node evidence.mjs SIGN-IN-ADDRESS SYNOD DIR; SYNOD is the binary; the network bank is
// there; DIR is for files
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, launch, look, open } from './browser.mjs'
import { keyboard } from './keyboard.mjs'
import { goTo } from './navigation.mjs'

const [address, binary, dir] = process.argv.slice(2)
const { origin } = new URL(address)
const recorded = join(import.meta.dirname, '../../internal/crypto/attest/testdata')
const browser = await launch()
const s = await open(browser, origin)
const { page } = s
const k = keyboard(page)
const panel = page.getByRole('listitem').filter({ hasText: 'Attestation' }).first()

// steps returns the results by the names of the steps.
const steps = async within => Object.fromEntries((await within.locator('ol.steps > li').allInnerTexts()).map(t => {
  const lines = t.split('\n').map(l => l.trim()).filter(Boolean)
  return [lines[0], lines.at(-1)]
}))

try {
  await page.goto(address)
  await k.enter(page.getByRole('link', { name: 'bank', exact: true }).first())
  await page.getByRole('heading', { name: 'bank', level: 1 }).waitFor()
  await goTo(page, 'Trust', k.enter)
  await k.enter(page.getByText('Details for auditors'))
  await k.enter(panel.getByRole('button', { name: 'Verify the evidence' }))
  await panel.getByText('Not verified: virtual evidence proves nothing about the machine or the code').waitFor()
  const first = await steps(panel)
  assert.equal(first.certificate, 'ok')
  assert.equal(first['node key'], 'ok')
  assert.equal(first.format, 'unproven')
  await look(s, 'evidence-panel')

  // The same file as on the command line.
  const network = await page.evaluate(async () => {
    const r = await fetch('/portal/v1/networks/bank', { headers: { 'X-Synod-Session': localStorage.getItem('session') } })
    return r.json()
  })
  const policy = join(dir, 'policy.json')
  execFileSync(binary, ['attest', 'policy', network.status.appUri, '--out', policy], { stdio: ['ignore', 'pipe', 'pipe'] })
  await k.enter(panel.getByText('Compare with a policy file'))
  await panel.getByLabel('Policy file', { exact: true }).setInputFiles(policy)
  await k.enter(panel.getByRole('button', { name: 'Verify the evidence' }))
  await panel.getByText('accepted because the policy names this virtual code').waitFor()
  const second = await steps(panel)
  for (const name of ['host data', 'join policy', 'nodes', 'constitution', 'application']) assert.equal(second[name], 'unproven', name)
  const other = join(dir, 'other.json')
  writeFileSync(other, readFileSync(policy, 'utf8').replace(/("constitution"[^}]*"value": ")../s, '$1xx').replace('xx', '00'))
  await panel.getByLabel('Policy file', { exact: true }).setInputFiles(other)
  await k.enter(panel.getByRole('button', { name: 'Verify the evidence' }))
  await panel.getByText('Refused: constitution: the policy names other digests').waitFor()

  // A file that is edited after it was chosen is not used as it was.
  writeFileSync(other, readFileSync(policy))
  await k.enter(panel.getByRole('button', { name: 'Verify the evidence' }))
  await panel.getByText('other.json was changed after you chose it. Choose it again.').waitFor()

  // Recorded evidence of a real CPU.
  const judge = async (s, verify) => {
    await s.page.getByLabel('Evidence as text').fill(readFileSync(join(recorded, 'snp/tav-milan.report')).toString('hex'))
    await verify()
    await s.page.getByText('Refused: chain: Expected 3 endorsement certificates but got 0').waitFor()
    await s.page.locator('details', { hasText: 'Certificates of the CPU' }).evaluate(e => { e.open = true })
    await s.page.getByLabel("Certificates of the CPU, or Intel's collateral").setInputFiles(join(recorded, 'snp/tav-milan.pem'))
    await verify()
    await s.page.getByRole('heading', { name: 'Accepted' }).waitFor()
    assert.equal((await steps(s.page)).signature, 'ok')

    const tdx = name => `../tdx/testdata/${name}`
    const collateral = ['trustee-tcbInfo.json', 'trustee-enclaveIdentity.json', 'google-tcbinfo.chain'].map(tdx)
    for (const [evidence, endorsements, shown] of [
      [tdx('trustee-azure-td-quote.bin'), collateral, /Warning: the host data is zero/],
      [tdx('trustee-tdx_quote_4.dat'), [], /Refused: guest policy: .*debugging/],
      [tdx('google-quote_v5_sample.dat'), [], /version 5/],
      ['../azurecvm/testdata/cleanroom-cvm.hcl', ['snp/cleanroom-cvm.pem'], /binds the key of the virtual TPM/],
    ]) {
      await s.page.getByLabel('Evidence as text').fill(readFileSync(join(recorded, evidence)).toString('base64'))
      await s.page.getByLabel("Certificates of the CPU, or Intel's collateral").setInputFiles(endorsements.map(f => join(recorded, f)))
      await verify()
      await s.page.getByText(shown).first().waitFor()
      assert.equal((await steps(s.page)).signature, 'ok', evidence)
    }
  }
  await page.goto(`${origin}/portal/verify/evidence`)
  await page.getByRole('heading', { name: 'Verify evidence of a node' }).waitFor()
  const before = s.requests.length
  await judge(s, () => k.enter(page.getByRole('button', { name: 'Verify', exact: true })))
  assert.deepEqual(s.requests.slice(before).map(r => r.url()).filter(u => !/\/portal\/assets\//.test(u)), [], 'a verdict asks nobody')
  await look(s, 'evidence')

  const alone = await open(browser, 'file:///')
  writeFileSync(join(dir, 'verify.html'), await (await page.request.get(`${origin}/portal/verify.html`)).body())
  await alone.page.goto(`file://${join(dir, 'verify.html')}`)
  await alone.page.getByRole('button', { name: 'Evidence of a node' }).click()
  await judge(alone, () => alone.page.getByRole('button', { name: 'Verify', exact: true }).click())
  await check(alone, 'verify.html')

  // An outsider audits the network: by its address, and offline from a record.
  const outsider = await open(browser, origin)
  const audit = async ({ page }, title) => {
    await page.getByRole('button', { name: 'Audit', exact: true }).click()
    await page.getByRole('heading', { name: title }).waitFor()
  }
  await outsider.page.goto(`${origin}/portal/verify/service`)
  await outsider.page.getByLabel('Address').fill(network.status.appUri)
  await outsider.page.getByLabel('Fingerprint (optional)').fill('00'.repeat(32))
  await audit(outsider, 'A check failed')
  await outsider.page.getByLabel('Fingerprint (optional)').fill(new X509Certificate(network.status.serviceCertificate).fingerprint256)
  await outsider.page.getByLabel('Fingerprint (optional)').press('Enter')
  await outsider.page.getByRole('heading', { name: 'Not confidential' }).waitFor()
  await outsider.page.getByText('as expected').waitFor()
  await outsider.page.getByText(/install_sample_application/).waitFor()
  assert.ok(await outsider.page.getByText('The service has not signed this list').isHidden(), 'the digests of the code are folded away')
  await look(outsider, 'audit')

  const [record, receipt] = [join(dir, 'audit.json'), join(dir, 'receipt.json')]
  execFileSync(binary, ['identity', 'audit', network.status.appUri, '--record', record, '--consistency-only'])
  writeFileSync(join(dir, 'service.pem'), network.status.serviceCertificate)
  execFileSync(binary, ['receipt', 'get', '2.3', '--url', network.status.appUri, '--service-cert', join(dir, 'service.pem'), '--out', receipt])
  await alone.page.getByRole('button', { name: 'A service' }).click()
  await alone.page.getByLabel('Record of any service').setInputFiles(record)
  await alone.page.getByLabel('Receipt, also from before a recovery').setInputFiles(receipt)
  await audit(alone, 'Receipt consistent')
  await alone.page.getByLabel('Fingerprint (optional)').fill(new X509Certificate(network.status.serviceCertificate).fingerprint256)
  await audit(alone, 'Receipt verified')
  await alone.page.getByText('Code (unsigned)').click()
  await alone.page.getByText('The service has not signed this list').waitFor()
  await check(alone, 'verify.html')

  await alone.page.getByRole('button', { name: 'A receipt' }).click()
  await alone.page.getByLabel('Receipt file').setInputFiles(receipt)
  await alone.page.getByLabel('Certificate file').setInputFiles(join(dir, 'service.pem'))
  await alone.page.getByText('Fingerprint:').waitFor()
  await alone.page.getByRole('button', { name: 'Verify', exact: true }).click()
  await alone.page.locator('[data-verdict=verified]').waitFor()
  await look(alone, 'receipt-files')
  assert.deepEqual(s.faults(), [])
} catch (e) {
  console.error(`at ${page.url()}`)
  console.error(s.faults().join('\n'))
  console.error((await page.locator('main').allInnerTexts().catch(() => [])).join('\n---\n').slice(0, 4000))
  throw e
} finally {
  await browser.close()
}
