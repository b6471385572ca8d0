// Steps of operators.mjs: nodes die, and people bring the service back.
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { refused } from './access.mjs'
import { pressToSign } from './passphrase.mjs'

const EXPOSED = 'These nodes are virtual: their operator can read your share'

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
  await who.button(`Approve as ${who.name}`).waitFor() // until then, the form is elsewhere on the page
  await who.front().getByText('other ways to approve').click()
  await who.front().getByText('Confirm the new identity yourself').click()
  const field = who.front().getByLabel('Fingerprint of the new identity')
  await field.fill(fingerprint.slice(0, -1) + (fingerprint.endsWith('0') ? '1' : '0'))
  await who.sees('This fingerprint differs')
  await field.fill(fingerprint)
  await field.waitFor({ state: 'detached' })
}

// voteAndSubmit casts the deciding vote, which leads on to the share. Its dialog still says who can read it.
async function voteAndSubmit(who) {
  await who.choose('Accept')
  await pressToSign(who.button('Sign and send', who.dialog))
  await who.sees(EXPOSED)
  await who.sign()
}

// loseTwo: the operator starts a recovery, and two members complete it.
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
  await first.sees(EXPOSED)
  await first.approve()
  // What 0.2.0 printed is the digest of the certificate.
  await pin(second, new X509Certificate((await status(operator)).serviceCertificate).fingerprint256)
  await first.sees('Waiting for: Contoso')
  await first.seen('the-vote')
  await second.link('Review and vote').click()
  await second.sees('asks for recovery shares after a recovery')
  // The share of an invited member counts: its encryption key came with the invitation.
  await voteAndSubmit(second)
  // Both pages sign the succession by themselves. So the operator, who has typed nothing, goes on.
  await second.front().getByText(/The recovery has 1 of|2 of 2 members/).waitFor()
  for (const who of [second, first, operator]) await who.sees('The service is open. Nothing to do.')
  await operator.page.goto(new URL(operation, operator.origin).href)
  await operator.page.getByText('Succeeded', { exact: true }).waitFor()
  await operator.kept('recovered')
  const after = await status(operator)
  assert.ok(after.conditions.some(c => c.type === 'Available' && c.status === 'True'), JSON.stringify(after.conditions))
  assert.notEqual(after.serviceCertificate, before.serviceCertificate)
  assert.equal(after.appUri, before.appUri)
}
