// Alice downloads last night's backup, and verifies it with the trust file of the first day. So does an auditor, offline.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { check } from '../browser.mjs'
import { call } from './client.mjs'
import { file, json, path, synod } from './machines.mjs'
import { aside, members, offline, verdict } from './people.mjs'

const choose = (page, label, name) => page.getByLabel(label).setInputFiles(path(name))

async function whoVoted(who) {
  await who.go('Proposals')
  const rejected = who.row('Against: Bob, Carol')
  await rejected.waitFor()
  await who.save(who.button('Export CSV'), 'proposals.csv')
  assert.match(file('proposals.csv'), /Bob.*against/)
  await rejected.getByRole('link').click()
  for (const [name, did] of [['Alice', 'proposed it'], ['Alice', 'voted for it'], ['Bob', 'voted against it'], ['Carol', 'voted against it']]) {
    const step = who.page.getByRole('listitem').filter({ hasText: `${name} ${did}` })
    await step.getByRole('img', { name: `Verified in this browser: signed by the key of ${name}` }).waitFor()
  }
}

// withoutServer uses the page that is one file. Receipts from before the restore count only if it has kept them.
async function withoutServer(who) {
  await who.savesTrustFile('last-day.json', '2 of Alice, Bob, Carol')
  await who.page.getByText('Details for auditors').click()
  await who.save(who.button('Download successions.json'), 'successions.json')
  await synod('receipt', 'get', (await call('/node/commit')).transaction_id, '--out', 'late.json')

  const auditor = await offline(path('verify.html'))
  const { page } = auditor
  const receipt = async (name, want) => {
    await page.getByLabel('Receipt', { exact: true }).fill(file(name))
    await verdict(page, want)
  }
  await choose(page, 'Trust file', 'first-day.json')
  await receipt('late.json', 'refused')
  await choose(page, 'Saved successions', 'successions.json')
  for (const [name, want] of [['early.json', 'verified'], ['late.json', 'verified'], ['lost.json', 'refused']]) await receipt(name, want)
  await choose(page, 'Trust file', 'last-day.json')
  await receipt('early.json', 'verified')

  await page.getByRole('button', { name: 'A ledger' }).click()
  await choose(page, 'Files or a directory', 'altered.tar')
  await choose(page, 'Trust file', 'first-day.json')
  await verdict(page, 'refused')
  await check(auditor, 'verify.html')
  await page.close()
}

export async function audit() {
  const { Alice: alice, Bob: bob } = members
  await synod('backup', 'create')
  const [{ share }] = await json('backup', 'list')
  await alice.go('Backups')
  await alice.save(alice.button('Download', alice.row(share)), 'backup.tar')
  await alice.go('Verify')
  await alice.link('a ledger').click()
  await choose(alice.page, 'Files or a directory', 'backup.tar')
  await choose(alice.page, 'Trust file', 'first-day.json')
  await verdict(alice.page, 'verified')
  await alice.seen('audit')

  writeFileSync(path('altered.tar'), readFileSync(path('backup.tar'), 'latin1').replaceAll('Sample release 2.0', 'Sample release 6.6'), 'latin1')
  const trust = ['--context', 'none', '--policy', 'first-day.json']
  for (const command of [['ledger', 'verify', '--governance'], ['backup', 'verify']]) {
    await synod(...command, 'backup.tar', ...trust)
    await assert.rejects(synod(...command, 'altered.tar', ...trust), { code: 3 })
  }
  await aside(async () => {
    await alice.save(alice.link('verify.html'), 'verify.html')
    await alice.openNetwork()
    await whoVoted(bob)
    await withoutServer(bob)
  })
}
