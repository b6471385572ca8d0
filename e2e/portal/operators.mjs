// The jobs beside the members' stories, each in a browser of its own: roles, tokens, notifications, lost nodes, and a
// member who rotates a key.
//
// usage: node operators.mjs SIGN-IN-ADDRESS MAIL WEBHOOK; MAIL and WEBHOOK are the addresses of inbox_test.go
import assert from 'node:assert/strict'
import { addReceivers, makeOperator, readerIsRefused, refused, tokenFollowsRole } from './access.mjs'
import { launch, shots } from './browser.mjs'
import { accept, comeBack, followSpent, invite, propose } from './invite.mjs'
import { loseOne, loseTwo } from './lost.mjs'
import { choosePassphrase } from './passphrase.mjs'
import { person } from './person.mjs'

const [address, mail, webhook] = process.argv.slice(2)
const { origin } = new URL(address)
const browser = await launch()
const everybody = await Promise.all(['alice', 'Contoso', 'Audit Ltd', 'Night shift'].map(name => person(browser, origin, name)))
const [founder, member, auditor, operator] = everybody

// received waits for a notification that matches a pattern.
const received = async pattern => (await fetch(`${webhook}?${new URLSearchParams({ pattern })}`, { signal: AbortSignal.timeout(180000) })).text()

async function linkInMail(subject) {
  const text = (await received(`Subject: ${subject}`)).replace(/=\r?\n/g, '') // quoted-printable
  return /https:\S+\/proposals\/\w+/.exec(text)[0]
}

async function found() {
  const { page, button } = founder
  await founder.go('Networks')
  await founder.link('Create network').click()
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByLabel('Your name').fill(founder.name)
  await choosePassphrase(page)
  await button('Create network').click()
  await founder.activated()
}

async function follow(who, link, says) {
  await who.front().goto(link)
  await accept(who, says)
}

// voteTogether passes a proposal that needs both members. Since the member has joined, so does a recovery.
async function voteTogether() {
  await founder.front().goto(`${origin}/portal/networks/bank/proposals/new?action=trigger_ledger_rekey`)
  await founder.button('Propose').click()
  await founder.sign('Propose and accept')
  await member.review()
  await member.vote()
}

// rotate replaces the member's key by one in the same browser. The founder learns of the vote in three ways.
async function rotate() {
  await member.go('Members')
  await member.context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await member.button('Replace key', member.row(member.name)).click()
  await member.link('Create the new key in this browser', member.dialog).click()
  await choosePassphrase(member.page)
  await member.button('Create the new key').click()
  const heard = await member.checkCode()
  await member.button('Propose to replace').click()
  await member.dialog.getByLabel('This key shall vote as Contoso').check()
  await member.sign('Propose and accept')

  const link = await linkInMail('bank: Vote: Replace the key of Contoso')
  assert.equal(JSON.parse(await received('"state":"began","kind":"vote".*Replace the key of Contoso')).link, link)
  await founder.front().goto(`${origin}/portal/networks`)
  await founder.sees('Members vote on 1 proposal')
  const before = founder.steps
  await founder.open(link)
  const badge = founder.entry('Proposals').getByText('1', { exact: true })
  await badge.waitFor()
  assert.equal(await founder.checkCode(), heard)
  await founder.vote()
  assert.ok(founder.steps - before <= 3, 'steps from the mail to the vote')
  await badge.waitFor({ state: 'detached' })
  await member.sees('The new key of Contoso is in force.')
  await received('"state":"ended","kind":"vote".*Replace the key of Contoso')
}

try {
  await founder.page.goto(address)
  await addReceivers(founder, mail, webhook)
  await found()
  let links = await invite(founder, [member.name], 'Member')
  await follow(member, links[0], ['Keeps a few accounts', 'Synod managed service, alice'])
  await propose(founder, member)
  await member.activated()
  await voteTogether()
  await comeBack(member)
  await member.openNetwork()

  await followSpent(auditor, links[0])
  const purpose = 'Settles <b>payments</b>'
  links = await invite(founder, [auditor.name, operator.name], 'Reader', purpose)
  await follow(auditor, links[0], [purpose, 'Contoso'])
  await readerIsRefused(auditor)
  await follow(operator, links[1], [purpose])
  await makeOperator(founder, operator)
  await tokenFollowsRole(auditor, founder)
  await auditor.page.close()

  for (const who of [founder, member, operator]) who.expected.push(/status of 50[234]/) // while no node responds
  await loseOne(operator)
  await loseTwo(operator, [founder, member])
  await operator.page.close()
  await rotate()

  // The founder's key signs in, with the rights of a member.
  await comeBack(founder)
  await founder.openNetwork()
  await founder.go('Members')
  for (const name of ['Add member', 'Invite organisation']) assert.ok(await founder.button(name).isEnabled(), name)
  await founder.go('Backups')
  await refused(founder, 'Back up now', 'operator')

  for (const who of everybody) {
    assert.deepEqual(who.faults(), [], who.name)
    for (const r of who.requests) {
      assert.ok(!/PRIVATE KEY/.test(r.postData() ?? ''), 'no private key in any request')
      assert.ok(!/invite.*[A-Z2-7]{26}|synod_pat_/.test(r.url()), 'no secret in any address that is requested')
    }
  }
} catch (e) {
  for (const who of everybody.filter(p => !p.page.isClosed())) {
    console.error(`\n${who.name} at ${who.page.url()}\n${who.faults().join('\n')}`)
    console.error((await who.page.locator('main, [role=dialog]').allInnerTexts()).join(' --- ').replace(/\s+/g, ' ').slice(0, 2000))
    if (shots) await who.page.screenshot({ path: `${shots}/failed-${who.name}.png` })
  }
  throw e
} finally {
  await browser.close()
}
