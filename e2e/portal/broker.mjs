// A network that starts with the template key-broker: its sample data, and what a voter reads about a workload.
// owners.mjs has the arguments.
import assert from 'node:assert/strict'
import { owner, story } from './owners.mjs'
import { choosePassphrase } from './passphrase.mjs'

const me = await owner('alice')
const { page, dialog, button } = me

async function found() {
  await me.link('Create network').first().click()
  await page.getByText('Waiting for the managed service').waitFor({ state: 'detached' })
  await page.getByRole('radio', { name: /^Key broker/ }).check()
  assert.equal(await me.link('Read how it works').getAttribute('href'), '/portal/docs/develop/workloads')
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await page.getByLabel('Your name').fill('alice')
  await choosePassphrase(page)
  await me.kept('broker-wizard')
  await button('Create network').click()
  await me.activated()
}

async function addSample() {
  await button('Add sample data').click()
  await dialog.getByText('Keys, and what the arguments mean').click()
  const meaning = /The workload sample-\w+ may get \S+-bank\/key\/sales and \S+-shop\/key\/sales, .* the digest \w{96}, .* the digest \w{64}, /
  await dialog.getByText(meaning).scrollIntoViewIfNeeded()
  await me.kept('broker-vote')
  await me.sign('Propose and accept')
  for (const name of ['Sample bank', 'Sample shop']) await me.row(name).getByText(/^sample-[0-9a-f]{8}$/).waitFor()
  await me.link('Read the guide').waitFor()
  await me.seen('broker-sample')
}

async function removeSample() {
  await button('Remove sample data').click()
  await dialog.getByText(/The workload sample-\w+ gets no more secrets/).waitFor()
  await me.sign('Propose and accept')
  await button('Add sample data').waitFor()
}

await story(async () => {
  await found()
  await addSample()
  await removeSample()
})
