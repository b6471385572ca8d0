// A founder invites organisations, which have no account.
import assert from 'node:assert/strict'
import { choosePassphrase } from './passphrase.mjs'

// invite returns the links for organisations.
export async function invite(founder, names, role, purpose) {
  const { button, dialog } = founder
  await founder.go('Members')
  await button('Invite organisation').click()
  await dialog.getByLabel('Organisations').fill(names.join('\n'))
  await dialog.getByRole('radio', { name: new RegExp(`^${role}`) }).check()
  if (purpose) await dialog.getByLabel(/^What the network does/).fill(purpose)
  if (role === 'Member') await founder.seen('invite-dialog')
  await button(/^Create links?$/, dialog).click()
  await founder.context.grantPermissions(['clipboard-read', 'clipboard-write'])
  const links = []
  for (const name of names) {
    const part = dialog.getByRole('region', { name })
    await button('Copy link', part).click()
    links.push(await part.getByLabel('Link', { exact: true }).innerText())
    assert.match(links.at(-1), /\/portal\/invite#[A-Z2-7]{26}$/)
  }
  if (role === 'Member') await founder.kept('invite-link')
  await button('Done', dialog).click()
  return links
}

// accept accepts the invitation that is shown, with a new key.
export async function accept(who, says = []) {
  await who.sees('Invitation to bank')
  for (const text of [...says, 'Not confidential', 'Reported by the managed service']) await who.sees(text)
  assert.equal(new URL(who.page.url()).hash, '', 'the secret is gone from the address')
  await choosePassphrase(who.page)
  await who.button('Accept the invitation').click()
  await who.entry('Proposals').waitFor()
}

// propose has the founder compare the check code that somebody reads out, and propose them as a member.
export async function propose(founder, who, look) {
  const { button, dialog } = founder
  const heard = await who.checkCode()
  await button('Propose to add', founder.row(who.name)).click()
  assert.equal(await founder.checkCode(dialog), heard)
  await who.button('They have the same code').click()
  await dialog.getByText('Recovery share', { exact: true }).waitFor()
  for (const how of ['Propose and accept', 'Propose only']) assert.ok(await button(how, dialog).isDisabled(), `${how} waits for the comparison`)
  await look?.()
  await dialog.getByLabel('The check code is the same').check()
  await founder.sign('Propose and accept')
}

// followSpent opens a used link in a browser without the key.
export async function followSpent(who, link) {
  who.expected.push(/status of 410/)
  await who.page.goto(link)
  await who.sees('This invitation was accepted')
  await who.button('Import the key file').waitFor()
  await who.seen('invite-spent')
  await who.page.goto('about:blank')
}

// comeBack signs out, and signs in with the key alone.
export async function comeBack(who) {
  who.expected.push(/status of 401/) // a read that is under way can arrive after the session has ended
  await who.menu('Sign out')
  const enter = who.page.getByRole('button', { name: `Sign in as ${who.name}` })
  await enter.waitFor()
  await who.kept('sign-in-key')
  await enter.click()
  await who.page.getByRole('heading', { name: 'Networks', exact: true }).waitFor()
}
