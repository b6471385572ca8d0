// Steps of operators.mjs: roles, access tokens, and receivers of notifications.
import assert from 'node:assert/strict'

// addReceivers has open votes sent to a mail server and to a webhook.
export async function addReceivers(owner, mail, webhook) {
  const { button, dialog } = owner
  await owner.go('Alerts')
  await button('Mail server').click()
  await dialog.getByLabel('Server', { exact: true }).fill(mail)
  await dialog.getByLabel('Sender').fill('synod@example.com')
  await dialog.getByRole('radio', { name: 'None' }).check()
  await button('Save the server').click()
  for (const [kind, field, to] of [[/^E-mail/, 'E-mail addresses', 'board@example.com'], [/^Webhook/, 'URL', webhook]]) {
    await dialog.waitFor({ state: 'detached' })
    await button('Add a receiver').last().click()
    await dialog.getByRole('radio', { name: kind }).check()
    await dialog.getByLabel(field, { exact: true }).fill(to)
    await dialog.getByLabel('Gets').selectOption('Open votes')
    await button('Add the receiver').click()
  }
  await button('Done').click()
}

export async function makeOperator(owner, who) {
  const { button, dialog } = owner
  await owner.go('People and access')
  await button('Give a role').click()
  await dialog.getByText('This server has no single sign-on').waitFor()
  assert.deepEqual(await dialog.getByRole('option', { name: /^Somebody new/ }).allInnerTexts(), ['Somebody new, by key'])
  await dialog.getByLabel('Who').selectOption(await dialog.getByRole('option', { name: who.name }).getAttribute('value'))
  await dialog.getByLabel('Applies to').selectOption('Network bank')
  await dialog.getByRole('radio', { name: /^Operator/ }).check()
  await owner.seen('give-role')
  await button('Give role').click()
  await owner.row(who.name).getByText('Operator').waitFor()
}

// refused checks that a button is disabled, and which role it asks for.
export async function refused(who, name, role) {
  const button = who.button(name).and(who.page.locator('[aria-disabled=true]')).first()
  const why = await button.evaluate(e => document.getElementById(e.getAttribute('aria-describedby')).textContent)
  assert.match(why, new RegExp(`^Needs the role ${role}`), name)
}

// readerIsRefused visits the pages on which others change something.
export async function readerIsRefused(reader) {
  for (const [place, text] of [['Proposals', 'not propose or vote'], ['Users and tokens', 'Token issuers'], ['Members', 'members are active']]) {
    await reader.go(place)
    await reader.sees(text)
    const name = /^(New proposal|Invite organisation|Replace key|Add member|Propose removal|Add user)$/
    assert.equal(await reader.button(name).or(reader.link(name)).count(), 0, place)
  }
  await reader.seen('members-of-a-reader')
  for (const [place, buttons] of Object.entries({
    Backups: { 'Back up now': 'operator', 'Change the schedule': 'operator' },
    Nodes: { Replace: 'operator' },
    Settings: { 'Pause network': 'operator', 'Delete network': 'owner' },
    Alerts: { 'Add a receiver': 'operator' },
    Networks: { 'Create network': 'operator' },
    'People and access': { 'Give a role': 'owner', Remove: 'owner' },
  })) {
    await reader.go(place)
    for (const [name, role] of Object.entries(buttons)) await refused(reader, name, role)
  }
  reader.expected.push(/status of 403/)
  await reader.go('Activity')
  await reader.sees(/Your roles do not allow this. Ask an owner/)
}

// tokenFollowsRole has a reader create a token, which stops working with the reader's role.
export async function tokenFollowsRole(reader, owner) {
  await reader.go('People and access')
  await reader.button('Create a token').click()
  await reader.dialog.getByLabel('Name').fill('Monthly report')
  await reader.button('Create token').click()
  const token = await reader.dialog.getByLabel('Token', { exact: true }).innerText()
  await reader.seen('token')
  const status = async () =>
    (await reader.page.request.get(`${reader.origin}/subscriptions?api-version=2021-04-01`, { headers: { Authorization: `Bearer ${token}` } })).status()
  await reader.button('Done').click()
  await reader.button('Renew', reader.row('expires soon')).click()
  await reader.button('Renew token').click()
  await reader.dialog.waitFor({ state: 'detached' })
  await reader.row('expires soon').first().waitFor({ state: 'detached' })
  assert.equal(await status(), 200)

  await owner.page.goto(`${owner.origin}/portal/people`)
  await owner.sees('Monthly report')
  await owner.seen('people')
  for (const [row, action, confirm, then] of [[reader.name, 'Remove', 'Remove role', 403], ['Monthly report', 'Revoke', 'Revoke token', 401]]) {
    await owner.button(action, owner.row(row)).click()
    await owner.button(confirm).click()
    await owner.dialog.waitFor({ state: 'detached' })
    assert.equal(await status(), then, confirm)
  }
  await owner.go('Activity')
  await owner.sees('Revoke an access token')
  await owner.seen('activity-of-roles')
  await owner.openNetwork()
}
