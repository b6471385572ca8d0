// Steps of consortium.mjs: nodes die, and people bring the service back.
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { refused } from './access.mjs'
import { pressToSign } from './passphrase.mjs'

const status = who => who.page.evaluate(async () => {
  const r = await fetch('/portal/v1/networks/bank', { headers: { 'X-Synod-Session': localStorage.getItem('session') } })
  return (await r.json()).status
})

// kill ends the processes of the primary, and of some backups.
async function kill(who, backups) {
  const { nodes } = await status(who)
  const [primary, others] = ['Primary', 'Backup'].map(role => nodes.filter(n => n.role === role && n.health === 'Ok'))
  assert.deepEqual([primary.length, others.length], [1, 2])
  for (const node of [...primary, ...others.slice(0, backups)]) process.kill(node.pid, 'SIGKILL')
}

// loseOne: the network heals, and the operator reads afterwards what happened.
export async function loseOne(operator) {
  await kill(operator, 0)
  await operator.go('Incidents')
  const incident = operator.row('Resolved').getByRole('link').first()
  await incident.waitFor()
  await operator.kept('incidents')
  await incident.click()
  await operator.sees('killed by SIGKILL')
  await operator.sees('The network is whole again')
  await operator.kept('incident')
  await operator.go('Overview')
  await operator.sees('3 of 3')
}

// pin confirms the new identity of the service, after a mistake in the last digit.
async function pin(who, fingerprint) {
  await who.front().getByText('Confirm the new identity yourself').click()
  const field = who.front().getByLabel('Fingerprint of the new identity')
  await field.fill(fingerprint.slice(0, -1) + (fingerprint.endsWith('0') ? '1' : '0'))
  await who.sees('This fingerprint differs')
  await field.fill(fingerprint)
  await field.waitFor({ state: 'detached' })
}

// submit signs in the dialog of the share, which still says who can read it.
async function submit(who) {
  await who.sees('These nodes are virtual: the operator of their machines can read the share.')
  await who.sign()
}

// voteAndSubmit casts the deciding vote, which leads on to the share.
async function voteAndSubmit(who) {
  await who.choose('Accept')
  await pressToSign(who.button('Sign and send', who.dialog))
  await submit(who)
}

export async function backUp(owner) {
  await owner.go('Backups')
  await owner.button('Back up now').click()
  await owner.button('Back up now', owner.dialog).click()
  await owner.link('Open bank').click()
}

// restore: the owner restores a backup, a second member votes when told by mail, and a third gives the last share.
export async function restore([owner, second, third], linkInMail) {
  await owner.go('Backups')
  await owner.button('Restore').first().click()
  await owner.button('Restore to a new network', owner.dialog).click()
  await owner.button('Propose and accept').waitFor()
  await owner.sign('Propose and accept')
  await second.open(await linkInMail('bank-restored: Vote: '))
  await voteAndSubmit(second)
  await third.open(`${third.origin}/portal/networks`)
  await third.link('Submit your share').click()
  await third.sees('pinned at first contact and not compared')
  await submit(third)
  await owner.front().getByText('The service is open. Nothing to do.').waitFor()
}

// approve takes one more step if the browser has seen another state than the recovered ledger has.
async function approve(who) {
  const button = who.button(`Approve as ${who.name}`)
  await button.waitFor()
  await who.sees('These nodes are virtual: the operator of their machines can read the share.')
  const consent = who.page.getByRole('checkbox')
  if (await consent.count()) {
    assert.ok(await button.isDisabled())
    await who.kept('doubts')
    await consent.check()
  }
  await pressToSign(button)
  await who.sees(`${who.name} has approved this recovery.`)
}

// restoreInPlace: the owner chooses and confirms the loss of data, and two members approve.
export async function restoreInPlace([owner, second]) {
  const before = await status(owner)
  await owner.go('Backups')
  await owner.button('Restore').first().click()
  await owner.dialog.getByRole('radio', { name: /^In place/ }).check()
  await owner.dialog.getByLabel('Type bank to confirm').fill('bank')
  await owner.kept('restore-in-place')
  await owner.button('Restore bank', owner.dialog).click()
  await approve(owner)
  assert.equal((await status(owner)).appUri, before.appUri)
  await second.open(`${second.origin}/portal/networks/bank/recovery`)
  await approve(second)
  await second.sees('have signed the succession')
  await second.kept('restored')
}

// loseTwo: the operator starts a recovery, and two of three members complete it.
export async function loseTwo(operator, [first, second]) {
  const before = await status(operator)
  const way = 'Abandon the lost nodes and recover'
  await kill(operator, 1)
  await operator.link('Recover the network').waitFor()
  await operator.kept('majority-lost')
  await operator.link('Recover the network').click()
  await operator.sees('ended: killed by SIGKILL')
  await operator.seen('the-loss')
  await second.entry('Recovery').click() // one click away, now that it is urgent
  await refused(second, way, 'operator')
  await operator.button(way).click()
  await operator.sees('The service gets a new identity')
  await operator.kept('recover-dialog')
  await operator.button('Recover network', operator.dialog).click()
  const operation = await operator.link('Follow the operation').getAttribute('href')

  await operator.sees('Waiting for members: ')
  await operator.kept('new-identity')
  // One member approves, and her page does the rest in the background. The other takes each step by hand.
  await first.go('Recovery')
  await approve(first)
  // What 0.2.0 printed is the digest of the certificate.
  await pin(second, new X509Certificate((await status(operator)).serviceCertificate).fingerprint256)
  await first.sees('Waiting for: Contoso, Fabrikam')
  await first.seen('the-vote')
  await second.link('Review and vote').click()
  await second.sees('asks for recovery shares after a recovery')
  // The share of an invited member counts: its encryption key came with the invitation.
  await voteAndSubmit(second)
  // Both pages sign the succession by themselves. So the operator, who has typed nothing, goes on.
  await second.front().getByText(/The succession has 1 of|2 of 3 members/).waitFor()
  for (const who of [second, first, operator]) await who.sees('The service is open. Nothing to do.')
  await operator.page.goto(new URL(operation, operator.origin).href)
  await operator.page.getByText('Succeeded', { exact: true }).waitFor()
  await operator.kept('recovered')
  const after = await status(operator)
  assert.ok(after.conditions.some(c => c.type === 'Available' && c.status === 'True'), JSON.stringify(after.conditions))
  assert.notEqual(after.serviceCertificate, before.serviceCertificate)
  assert.equal(after.appUri, before.appUri)
}
