// What takes too long for CI.
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { department, handOver, proposeApplication } from './joining.mjs'
import { boot, filesUrl, machine, parties, stop, urls } from './parties.mjs'
import { BEFORE_FIRST_LOOK, arrive, bringKey, people, votes } from './people.mjs'

// Dave verifies the deciding vote in the ledger, and Carol calls the new application.
export async function uses() {
  const { carol, Dave: dave } = people
  await dave.link(/^Transaction \d/).last().click()
  await dave.button('Fetch and verify the receipt').click()
  await dave.dialog.locator('[data-verdict=verified]').waitFor()
  await dave.visit()

  await carol.go('Application')
  await carol.link('/prices').click()
  await carol.button(/^Send request/).click()
  await carol.sees('1 price')
  await carol.sees('is in the ledger of the service that you trust')
  await carol.shown('personal-console')
}

// No page that the side bar or a tab offers may fail, or lead to one that the portal lacks.
export async function allPages() {
  for (const who of [people.alice, people.bob, people.carol]) {
    await who.visit()
    await who.sees('3 of 3 ready')
    const found = new Set(['/portal/networks/bank'])
    for (const path of found) {
      if (path !== new URL(who.page.url()).pathname) await who.open(who.origin + path)
      await who.entry('Application').waitFor()
      await who.shown(`${who.name}-${path.split('/')[4] ?? 'overview'}`)
      assert.doesNotMatch(await who.page.locator('main').innerText(), /Not in this portal|Try again/, path)
      const links = await who.page.locator('a[href^="/portal/networks/bank/"]').evaluateAll(all => all.map(a => a.pathname))
      for (const link of links) found.add(link.split('/').slice(0, 5).join('/'))
    }
  }
  await people.bob.visit('/ledger')
  await people.bob.sees('an owner can attach it again')
  await people.bob.shown('not-offered')
}

export async function attachesAgain() {
  const { alice } = people
  await alice.go('Settings')
  await alice.button('Attach again').click()
  await alice.dialog.getByLabel('Trust file').setInputFiles(parties.alice.path('trust.json'))
  await alice.dialog.getByLabel('Addresses of nodes').fill(urls.toReversed().join(', '))
  await alice.dialog.getByLabel('Address for ledger files').fill(filesUrl)
  await alice.seen('attached-again')
  await alice.button('Attach', alice.dialog).click()
  await alice.sees(urls.at(-1))
  await alice.go('Networks')
  await alice.row('bank').getByText('Attached').waitFor()
  await alice.shown('networks')
  await alice.openNetwork()
}

// The next version cannot upgrade the row that Carol has written.
export async function stalledMigration() {
  const source = parties.alice.path('prices/src/prices.ts')
  writeFileSync(source, readFileSync(source, 'utf8').replace('key: ["id"]', 'key: ["id"], version: 2, upgrade: { 1: (old: any) => old.no.such }'))
  const proposalId = await proposeApplication()
  for (const p of Object.values(parties)) await p.synod(`proposal vote ${proposalId} --yes`)
  const { bob } = people
  await bob.go('Overview')
  await bob.front().getByRole('listitem').filter({ hasText: 'a migration makes no progress' }).getByRole('link', { name: 'Application' }).click()
  await bob.sees(/synod app jobs/)
  await bob.shown('migration')
}

// Carol has no keeper, so the recovery needs the vote and the share of Dave's.
export async function recovery() {
  const { alice, bob, carol } = parties
  const { Dave: dave } = people
  for (const p of [alice, bob]) await p.synod('keeper setup --dir keeper --wait 2s --interval 1s --max-proof-age 720h')
  for (const p of [alice, bob, department]) p.start('synod keeper run --dir keeper')
  await dave.go('Recovery')
  await dave.row('Running and up to date').nth(2).waitFor()
  await dave.shown('keepers')
  const signed = dave.signed().length
  for (const who of Object.values(people)) who.expected.push(/status of 50[234]|status of 40[149] .*\/tunnels/)
  await Promise.all([alice, bob, carol].map(p => stop(p.seat)))
  await dave.sees('If you have no keeper')
  await dave.shown('outage')
  await dave.go('Overview')
  await dave.shown('outage-overview')
  for (const p of [alice, bob, carol]) boot(p)
  await dave.pinned('bank', pin => pin.before?.length === 1)
  await dave.go('Proposals')
  await dave.row('Open the service').filter({ hasText: 'Accepted' }).filter({ hasText: 'Dave' }).first().getByRole('link').click()
  await dave.sees('The keeper of Dave voted for it')
  assert.equal(dave.signed().length, signed)
  await people.carol.go('Overview')
  await people.carol.pinned('bank', pin => pin.before?.length === 1)
}

// In a service without seats, a member casts the deciding vote without a server.
export async function ownNodes() {
  const own = machine('erin')
  const sandbox = await own.serve('synod sandbox --members 2 --address 127.0.0.1:0')
  await own.run(`synod trust write --url ${sandbox.url} --service-cert ${sandbox.service_cert} --out trust.json`)
  const asOther = `--as ${sandbox.members[1]} --url ${sandbox.url} --policy trust.json`
  for (const kind of ['cert', 'privk', 'enc_privk']) copyFileSync(`${sandbox.members[0]}_${kind}.pem`, own.path(`member0_${kind}.pem`))
  const { proposalId } = JSON.parse(await own.run(`synod proposal create --action trigger_snapshot ${asOther} -o json`))
  await own.run(`synod proposal vote ${proposalId} --yes ${asOther}`)
  const portal = await own.serve(`synod portal --connect ${sandbox.url} --policy trust.json --listen 127.0.0.1:0`)
  const erin = await arrive('member0', portal.url)
  erin.expected.push(BEFORE_FIRST_LOOK)
  await erin.sees('1 of 1 ready')
  await bringKey(erin, own, 'member0')
  await votes(erin)
  await erin.sees('Accepted and carried out')
  await erin.entry('Recovery').click() // without backups, it is no tab
  await erin.shown('own-recovery')
  copyFileSync(own.path('member0_cert.pem'), own.path('host_cert.pem'))
  await erin.button('Set up your keeper').click()
  await handOver(erin, own, 'attached-own-keeper')
}
