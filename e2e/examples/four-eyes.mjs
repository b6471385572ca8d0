// Step 3 of examples/four-eyes/README.md, and then the rest of the page. The test has done steps 1 and 2.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { check, enrol, govern, launch, look, propose, service, useKey, visit } from './harness.mjs'

const browser = await launch()
try {
  const s = await visit(browser, process.argv[2])
  const { page } = s
  s.expected.push(/status of 503 .*\/approval$/)
  const press = (name, where = page) => where.getByRole('button', { name }).click()
  const card = change => page.getByRole('article', { name: `: ${change}` })
  const is = (change, state) => card(change).getByText(state, { exact: true }).waitFor()
  const become = async (name, choose) => {
    const id = await choose()
    await page.getByText(`You are ${name},`).waitFor()
    return id
  }
  const load = name => become(name, () => useKey(s, join(service.dir, name.toLowerCase())))
  const choose = (name, id) => become(name, () => page.getByLabel('Key in use').selectOption(id))
  async function ask(change, fields = {}) {
    for (const [label, value] of Object.entries({ Change: change, ...fields })) {
      await page.getByLabel(label, { exact: true }).fill(value)
    }
    await press('Ask for approval')
  }
  async function decide(change, verdict, comment = '') {
    await card(change).getByRole('radio', { name: verdict }).check()
    await card(change).getByLabel('Comment').fill(comment)
    await press('Sign the decision', card(change))
  }

  await page.getByText('2 of Alpha, Beta, Gamma').waitFor()
  await check(s, 'four-eyes-start')
  const ann = await load('Ann')
  await ask('deploy version 2')
  await is('deploy version 2', 'open')
  assert.equal(await page.getByRole('radio').count(), 0, 'a requester has nothing to decide')
  const bo = await load('Bo')
  await decide('deploy version 2', 'Approve')
  await card('deploy version 2').getByText('1 of the 2 required').waitFor()
  await load('Cy')
  await decide('deploy version 2', 'Approve', 'Tests pass.')
  await is('deploy version 2', 'approved')
  const [file] = await Promise.all([page.waitForEvent('download'), press('Download the approval')])
  await file.saveAs(join(service.dir, 'approval.json'))

  // Refused input, withdrawal, and text that looks like HTML.
  const markup = 'release the key <img src=x onerror=alert(1)> "é"'
  await choose('Ann', ann)
  s.expected.push(/status of 400 .*\/requests$/)
  await ask('deploy \u202e21')
  await page.getByRole('alert').getByText('invisible character U+202E').waitFor()
  await ask('a typing mistake')
  await press('Withdraw', card('a typing mistake'))
  await is('a typing mistake', 'withdrawn')
  const tomorrow = new Date(Date.now() + 36 * 3600_000).toISOString().slice(0, 10)
  await page.getByText('Add a reason or a window').click()
  await ask(markup, { Reason: 'The audit needs it.', From: `${tomorrow}T12:00`, Until: `${tomorrow}T12:30` })
  assert.equal(await card(markup).locator('pre').textContent(), markup)
  const times = await card(markup).locator('time').evaluateAll(all => all.map(time => Date.parse(time.dateTime)))
  assert.deepEqual(times, [Date.parse(`${tomorrow}T12:00`), Date.parse(`${tomorrow}T12:30`)])

  // A key that was made in the browser. Its decision stops counting when members remove it.
  const zoe = await become('Zoë', () => enrol(s, 'Zoë', { name: 'Zoë', organisation: 'Alpha', role: 'approver' }))
  await decide(markup, 'Approve')
  await card(markup).getByText('1 of the 2 required').waitFor()
  govern('user', 'remove', zoe)
  await choose('Bo', bo)
  await card(markup).getByText('Zoë approves, but is no longer an approver here').waitFor()
  await decide(markup, 'Reject', 'Which key?')
  await card(markup).getByText('Bo rejects: “Which key?”').waitFor()
  await look(s, 'four-eyes-requests')

  propose('set_approval_policy', { system: 'shop', organisations: ['Beta', 'Gamma', 'Alpha'], required: 2, max_window_minutes: 30 })
  await press('Refresh')
  await is(markup, 'outdated')
  await is('deploy version 2', 'approved')
  await check(s, 'four-eyes-outdated')

  // Fifty more requests push the first ones to the second page.
  const tls = ['--cacert', service.service_cert, '--cert', 'ann_cert.pem', '--key', 'ann_privk.pem']
  const body = ['-H', 'content-type: application/json', '-d', '{"system":"shop","change":"one of many"}']
  execFileSync('curl', ['-sSf', ...tls, ...body, ...Array(50).fill(`${service.url}/app/requests`)], { cwd: service.dir })
  await press('Refresh')
  await press('Show older requests')
  await is('deploy version 2', 'approved')
  assert.equal(await page.getByRole('article').count(), 53)
} finally {
  await browser.close()
}
