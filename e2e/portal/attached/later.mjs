// What takes too long for CI.
import assert from 'node:assert/strict'
import { copyFileSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { PASSPHRASE } from '../passphrase.mjs'
import { department, makeFile, proposeApplication } from './joining.mjs'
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

// Alice verifies her node's files as those of the network that her browser knows.
export async function verifiesFiles() {
  const { alice } = people
  const verdict = kind => alice.page.locator(`[data-verdict=${kind}]`).waitFor()
  async function verify(pattern) {
    await alice.page.getByLabel('Files or a directory, dropped or chosen').setInputFiles(globSync(pattern))
    await alice.button('Verify').click()
  }
  await alice.open(`${alice.origin}/portal/verify/ledger`)
  await alice.page.getByRole('radio', { name: /^bank/ }).check()
  await verify(`${import.meta.dirname}/../../../internal/store/check/testdata/ledger/ledger_*`)
  await verdict('refused')
  await verify(parties.alice.path('seat/**/ledger_*'))
  await verdict('verified')
  await alice.shown('verify-ledger')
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
  for (const p of [alice, bob]) await p.synod('keeper setup --dir keeper --wait 2s --interval 1s')
  for (const p of [alice, bob, department]) p.keeper = p.start('synod keeper run --dir keeper')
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

// Dave's keeper is gone in the next outage, so he does what the page says for that case.
export async function withoutKeeper() {
  const all = Object.values(parties)
  const { Dave: dave } = people
  async function save(button, name) {
    const [download] = await Promise.all([dave.page.waitForEvent('download'), button.click()])
    await download.saveAs(department.path(name))
  }
  await dave.go('Overview')
  await dave.sees('3 of 3 ready')
  await dave.go('Recovery')
  await dave.row('Running and up to date').nth(2).waitFor()
  await stop(department.keeper)
  await department.run('rm -r keeper keeper.pem .local')
  await Promise.all(all.map(p => stop(p.seat)))
  await dave.sees('If you have no keeper')
  await dave.shown('without-keeper')
  const [takeOver, list, approve] = (await dave.page.getByRole('main').innerText()).match(/synod recovery .*/g)
  for (const p of all) copyFileSync(p.path(`${p.name}_host_cert.pem`), department.path(`${p.name}_host_cert.pem`))
  await save(dave.button('Download seen.json'), 'seen.json')
  await save(dave.button('Download trust.json'), 'trust.json')
  await dave.link('Keys').click()
  await dave.button('Manage Dave').click()
  await dave.button('Save key file', dave.dialog).click()
  await dave.page.getByLabel('Current passphrase').fill(PASSPHRASE)
  await save(dave.button('Save key file', dave.dialog), 'key.pem')
  all.forEach(boot)
  await department.run(takeOver)
  const offers = await department.run(`until ${list} > offers && [ "$(grep -c Recovering offers)" = 3 ]; do sleep 0.2; done; cat offers`)
  const [, address] = offers.match(/https:..(\S+).*keepers' choice/) ?? offers.match(/https:..(\S+).*longest/)
  const said = await department.run(`${approve.replace('ADDRESS', address)} 2>&1`)
  assert.match(said, /are as you saw them last.*has sent its recovery share.*is open/s)
  await dave.visit()
  await dave.pinned('bank', pin => pin.before?.length === 2)
}

// In a service without seats, a member casts the deciding vote without a server.
export async function ownNodes() {
  const own = machine('erin')
  const sandbox = await own.serve('synod sandbox --members 2')
  await own.run(`synod trust write --url ${sandbox.url} --service-cert ${sandbox.service_cert} --out trust.json`)
  const asOther = `--as ${sandbox.members[1]} --url ${sandbox.url} --policy trust.json`
  await own.run(`cp ${sandbox.members[0]}_*.pem .`)
  const { proposalId } = JSON.parse(await own.run(`synod proposal create --action trigger_snapshot ${asOther} -o json`))
  await own.run(`synod proposal vote ${proposalId} --yes ${asOther}`)
  const portal = await own.serve(`synod portal --connect ${sandbox.url} --policy trust.json`)
  const erin = await arrive('member0', own, portal.url)
  erin.expected.push(BEFORE_FIRST_LOOK)
  await erin.sees('1 of 1 ready')
  await bringKey(erin, own, 'member0')
  await votes(erin)
  await erin.sees('Accepted and carried out')
  await erin.entry('Recovery').click() // without backups, it is no tab
  await erin.shown('own-recovery')
  await own.run('cp member0_cert.pem host_cert.pem')
  await erin.button('Set up your keeper').click()
  const setUp = await makeFile(erin, own, 'attached-own-keeper')
  await erin.button('Done', erin.dialog).click()
  assert.match(await setUp(), /set up the keeper/)
  await erin.menu('Preferences')
  await erin.shown('personal-preferences')
}
