// Steps of consortium.mjs: a founder creates a network and invites organisations, which have no account.
import assert from 'node:assert/strict'

export async function found(founder, address) {
  const { page, button } = founder
  await page.goto(address)
  await founder.link('Create network').click()
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByLabel('Your name').fill(founder.name)
  await page.getByLabel('Passphrase of your key file').fill('correct horse')
  await page.getByLabel('Repeat the passphrase').fill('correct horse')
  await button('Create network').click()
  await page.getByText('Succeeded', { exact: true }).waitFor({ timeout: 180000 })
  await founder.link('Open bank').click()
  await founder.activate()
}

// invite returns the link for an organisation.
export async function invite(founder, name, role) {
  const { button, dialog } = founder
  await founder.go('Members')
  await button('Invite organisation').click()
  await dialog.getByLabel('Organisation').fill(name)
  await dialog.getByRole('radio', { name: new RegExp(`^${role}`) }).check()
  if (name === 'Contoso') await founder.seen('invite-dialog')
  await button('Create link', dialog).click()
  const link = await dialog.getByLabel('Link', { exact: true }).innerText()
  assert.match(link, /\/portal\/invite#[A-Z2-7]{26}$/)
  if (name === 'Contoso') await founder.kept('invite-link')
  await button('Done', dialog).click()
  return link
}

// follow opens a link, and accepts the invitation with a new key.
export async function follow(who, link) {
  await who.page.goto(link)
  await who.sees('Invitation to bank')
  assert.equal(new URL(who.page.url()).hash, '', 'the secret is gone from the address')
  if (who.name === 'Contoso') await who.seen('invite')
  await who.button('Create key').click()
  await who.page.getByLabel('I accept that the key is lost').check()
  if (who.name === 'Contoso') await who.kept('invite-key')
  await who.button('Accept the invitation').click()
  await who.entry('Proposals').waitFor()
}

// propose has the founder compare the check code that somebody reads out, and propose them as a member.
export async function propose(founder, who) {
  const { button, dialog } = founder
  const heard = await who.front().locator('.check-code').filter({ hasText: /\w{4}/ }).innerText()
  if (who.name === 'Contoso') await who.kept('invite-waiting')
  await button('Propose to add', founder.row(who.name)).click()
  await dialog.getByText(heard, { exact: true }).waitFor()
  if (who.name === 'Contoso') await founder.seen('invite-compare')
  await dialog.getByLabel('The check code is the same').check()
  await button('Continue', dialog).click()
  await founder.sign()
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
  await who.page.getByRole('link', { name: `Signed in as ${who.name}` }).click()
  who.expected.push(/status of 401/) // a read that is under way can arrive after the session has ended
  await who.button('Sign out').click()
  const enter = who.page.getByRole('button', { name: `Sign in as ${who.name}` })
  await enter.waitFor()
  await who.kept('sign-in-key')
  await enter.click()
  await who.page.getByRole('heading', { name: 'Networks', exact: true }).waitFor()
}
