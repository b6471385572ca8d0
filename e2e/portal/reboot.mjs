// The machine of the managed service loses its power twice. A member brings the network back with one click, and then
// her keeper with none. owners.mjs has the arguments; two more are the server's process ID and configuration file.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { file, origin, owner, path, story } from './owners.mjs'
import { PASSPHRASE } from './passphrase.mjs'

const [, data, dir, firstServer, config] = process.argv.slice(2)
const bin = join(import.meta.dirname, '../../bin')
const options = { cwd: dir, encoding: 'utf8', env: { ...process.env, XDG_STATE_HOME: path('state'), PATH: bin + delimiter + process.env.PATH } }
const start = (...args) => spawn(join(bin, 'synod'), args, { ...options, stdio: 'ignore' })
const WARNING = 'The identity of the service has changed'
let server = Number(firstServer)
let keeper

const networks = who => who.page.evaluate(async () => {
  const r = await fetch('/portal/v1/summary', { headers: { 'X-Synod-Session': localStorage.getItem('session') } })
  return (await r.json()).networks
})

function runs(pid) {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

// powerOff kills the server first, so that it cannot react to the end of its nodes.
async function powerOff(who) {
  const nodes = (await networks(who).catch(() => [])).flatMap(n => n.status.nodes ?? [])
  const pids = [server, ...nodes.filter(node => node.health !== 'NeedsReplacement').map(node => node.pid)].filter(runs)
  for (const pid of pids) process.kill(pid, 'SIGKILL')
  while (pids.some(runs)) await pause(20)
}

async function powerCut(who) {
  await powerOff(who)
  server = start('server', '--data', data, '--config', config, '--listen', new URL(origin).host).pid
}

// found leaves the preselection as it is, unless there is a choice.
async function found(who, network, choice) {
  const { page } = who
  await who.link('Create network').first().click()
  await who.sees('The host can bring back an older copy of the disks')
  if (choice) await page.getByRole('radio', { name: choice }).check()
  await page.getByLabel('Name', { exact: true }).fill(network)
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await page.getByLabel('Your name').fill(who.name)
  for (const label of ['Passphrase of your key file', 'Repeat the passphrase']) await page.getByLabel(label).fill(PASSPHRASE)
  await who.kept(`wizard-${network}`)
  await who.save('Create network', `${who.name}-key.pem`)
  await who.activated()
}

// whileUnproven: what the server reports stays readable, and nothing else is offered or called verified.
async function whileUnproven(who) {
  await who.sees('Waiting for members: alice')
  for (const name of ['Logs', 'Nodes', 'Incidents', 'Metrics', 'Backups', 'Overview']) {
    await who.go(name)
    await who.page.getByRole('heading', { level: 1, name: name === 'Overview' ? 'bank' : name }).waitFor()
    if (name === 'Logs') await who.page.locator('.log .line').first().waitFor()
    assert.equal(await who.page.getByText(WARNING).count(), 0, name)
    assert.equal(await who.page.getByRole('img', { name: /^Verified in this browser/ }).count(), 0, name)
    await who.kept(`waiting-${name}`)
  }
  await who.go('Console')
  await who.sees('waits until the new identity is proven')
}

async function approve(alice) {
  const { page } = alice
  const signed = alice.signed().length
  await alice.link('Go to the recovery').click()
  await alice.button('Approve as alice').waitFor()
  for (const [route, json, text] of [
    ['**/gov/service/successions?*', { value: [] }, 'Nothing that this browser knew before proves the new identity'],
    ['**/node/founding?*', {}, 'so this can be an attack'],
  ]) {
    await page.route(route, r => r.fulfill({ json }))
    await alice.sees(text)
    assert.equal(await alice.button('Approve as alice').count(), 0, text)
    await page.unrouteAll({ behavior: 'wait' })
  }
  await alice.sees('The operator has vouched for it')
  await alice.seen('approve')
  assert.equal(alice.signed().length, signed, 'nothing is signed before the approval')
  await alice.button('Approve as alice').click()
  await alice.sees('1 of 1 members')
  assert.match(alice.signed().slice(signed).join(' '), /proposals:create.*ballots.*:recover.*successions:submit/)
}

// setUpKeeper hands the keeper to people who get only its file, that file's passphrase, and the command.
async function setUpKeeper(alice) {
  await alice.button('Set up a keeper').click()
  await alice.dialog.getByLabel('Your passphrase').fill(PASSPHRASE)
  await alice.save('Make keeper.pem', 'keeper.pem')
  await alice.seen('set-up-keeper')
  const [passphrase] = (await alice.dialog.innerText()).match(/([0-9a-f]{4}-){5}[0-9a-f]{4}/)
  const [setUp] = (await alice.dialog.innerText()).match(/synod keeper setup .*/)
  execFileSync('sh', ['-ec', `${setUp} --wait 0s --interval 1s`], { ...options, env: { ...options.env, SYNOD_KEY_PASSPHRASE: passphrase } })
  keeper = start('keeper', 'run', '--dir', 'keeper')
  await alice.confirm('Done')
  await alice.sees('Keepers would open the network again')
  await alice.row('Alive and current').waitFor()
  await alice.seen('keepers')
}

async function reboots(alice, dave) {
  await found(dave, 'dev')
  await found(alice, 'bank', /^Keepers/)
  await dave.sees('The nodes would resume by themselves')
  await dave.kept('sealed')
  await dave.go('Members')
  await dave.save('Download the charter', 'charter.json')
  assert.equal(JSON.parse(file('charter.json')).after_reboot, 'sealed-resume')
  await alice.sees('The network would wait for members') // she has no keeper yet
  await alice.pinned('bank', pin => pin.lastState)
  await dave.visit()
  await dave.pinned('bank', pin => pin.trustFile)

  await powerCut(alice)
  await whileUnproven(dave)
  await approve(alice)
  await dave.front().getByLabel('Call as').waitFor()
  await dave.open(`${origin}/portal/networks/dev`)
  await dave.sees('The nodes would resume by themselves')
  await dave.sees('Pinned when this browser created the network')

  await setUpKeeper(alice)
  const before = [alice.steps, alice.signed().length]
  await powerCut(alice)
  await alice.pinned('bank', pin => pin.succeeded && pin.before.length === 2)
  await alice.sees('Keepers would open the network again')
  assert.deepEqual([alice.steps, alice.signed().length], before)

  await alice.go('Proposals')
  await alice.row('Open the service').first().getByRole('link').click()
  for (const did of ['proposed it', 'voted for it']) {
    const step = alice.page.getByRole('listitem').filter({ hasText: `The keeper of alice ${did}` })
    await step.getByRole('img', { name: 'Verified in this browser: signed by the keeper of alice' }).waitFor()
  }
  await alice.kept('keepers-ballot')

  await alice.go('Recovery')
  await alice.button('Revoke').click()
  await alice.page.route('**/keepers:set?*', r => r.fulfill({ status: 204 }), { times: 1 })
  await alice.button('Revoke keeper').click()
  await alice.sees('A node still lists the keeper')
  await alice.confirm('Revoke keeper')
  await alice.sees('The network would wait for members')
}

await story(async () => {
  const [alice, dave] = [await owner('alice'), await owner('dave')]
  for (const who of [alice, dave]) who.expected.push(/net::ERR_|status of 50[234]|status of 40[149] .*\/(tunnels|events)/)
  try {
    await reboots(alice, dave)
  } finally {
    keeper?.kill('SIGKILL')
    await powerOff(alice)
  }
})
