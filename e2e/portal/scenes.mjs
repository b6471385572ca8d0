// What pictures.mjs cannot reach by an address alone: dialogs, filled forms, and pages for anonymous visitors.
// play gets the loaded page. before prepares it. An anonymous visitor has no session.

const bank = 'networks/bank'
const button = (page, name) => page.getByRole('button', { name, exact: true }).first()
const settled = async page => {
  await page.locator('.skeletons').first().waitFor({ state: 'detached' })
  await page.waitForTimeout(700)
}

// dialog opens one: by the name of a button, or by a function.
const dialog = (name, path, open, link) => ({
  name: `dialog-${name}`, path, link,
  async play(page) {
    await (typeof open === 'function' ? open(page) : button(page, open).click())
    await page.getByRole('dialog').waitFor()
    await settled(page)
  },
})
const row = page => page.locator('main [data-row]').first().click()

const draft = (name, actions, fill, sign) => ({
  name: `draft-${name}`,
  path: `${bank}/proposals/new?${actions.map(a => `action=${a}`).join('&')}`,
  async play(page) {
    await fill(page)
    await page.getByText(sign).first().waitFor()
    await settled(page)
  },
})

const invitation = (name, status, json) => ({
  name: `invite-${name}`, path: `invite#${'A'.repeat(26)}`, anonymous: true,
  before: page => page.route('**/v1/invitation', route => route.fulfill({ status, json })),
})

export const scenes = [
  { name: 'sign-in', path: '', anonymous: true },
  invitation('fresh', 200, { network: 'bank', name: 'Contoso', role: 'member', recovery: true, invitedBy: 'alice', application: 'shared-risk', members: ['alice', 'Fabrikam'], nodes: 'virtual', expiresAt: new Date(Date.now() + 7 * 864e5) }),
  invitation('expired', 410, { error: { code: 'InvitationExpired', message: 'The invitation has expired.' } }),
  invitation('lost-keys', 410, { error: { code: 'InvitationAccepted', message: 'The invitation was accepted.' } }),

  draft('two', ['set_user_data', 'set_js_runtime_options'], async page => {
    await page.getByLabel('User', { exact: true }).selectOption({ index: 1 })
    await page.getByLabel('Value 1').fill('Basel')
    await page.getByLabel('Time, in milliseconds').fill('2000')
  }, '2000'),
  draft('incomplete', ['set_member', 'set_jwt_issuer'], page => button(page, 'Propose').click(), 'Complete the marked'),
  draft('refused', ['set_recovery_threshold'], page => page.getByLabel('Shares needed').fill('9'), 'would probably fail'),
  draft('constitution', ['set_constitution'], page => page.getByLabel('Constitution', { exact: true }).pressSequentially('// ours\n'), '1 line added'),
  draft('service', ['transition_service_to_open', 'trigger_ledger_rekey', 'set_service_certificate_validity', 'set_all_nodes_certificate_validity', 'set_sealed_resume'], () => {}, 'A new ledger secret is made'),

  dialog('action', `${bank}/proposals/new?action=trigger_snapshot`, 'Add an action'),
  dialog('vote', `${bank}/proposals?state=Open`, 'Accept', '[data-row]'),
  dialog('add-member', `${bank}/members`, 'Add member'),
  dialog('invite', `${bank}/members`, 'Invite organisation'),
  dialog('remove-member', `${bank}/members`, 'Propose removal'),
  dialog('add-user', `${bank}/access`, 'Add user'),
  dialog('user-key', `${bank}/console`, 'Add a user’s key'),
  dialog('request', `${bank}/requests`, row),
  dialog('row', `${bank}/tables?table=public:accounts`, row),
  dialog('log-line', `${bank}/logs`, page => page.locator('.log .line').last().click()),
  dialog('time-range', `${bank}/metrics`, 'Other time…'),
  dialog('transaction', `${bank}/ledger`, row),
  dialog('replace', `${bank}/nodes`, /^Replace/),
  dialog('scale', `${bank}/nodes`, page => page.getByRole('radio', { name: /^5/ }).check().then(() => button(page, 'Scale').click())),
  dialog('back-up', `${bank}/backups`, /^Back up/),
  dialog('schedule', `${bank}/backups`, 'Change the schedule'),
  dialog('restore', `${bank}/backups`, 'Restore'),
  dialog('rehearse', `${bank}/backups`, 'Rehearse'),
  dialog('delete-backup', `${bank}/backups`, 'Delete'),
  dialog('pause', `${bank}/settings`, /^Pause/),
  dialog('delete', `${bank}/settings`, /^Delete/),
  dialog('silence', 'alerts', 'Silence notifications'),
  dialog('receiver', 'alerts', 'Add a receiver'),
  dialog('rule', 'alerts', 'Change'),
  dialog('mail', 'alerts', 'Mail server'),
  dialog('role', 'people', 'Give a role'),
  dialog('token', 'people', 'Create a token'),
  dialog('create-key', 'keys', 'Create a key'),
  dialog('import-key', 'keys', 'Import a key'),
  {
    name: 'menu', path: `${bank}/nodes`,
    async play(page) {
      await page.locator('.rail .menu').dispatchEvent('click') // unfolds the side bar of narrow windows
      await button(page, /^Signed in as/).click()
    },
  },
  {
    name: 'connect', path: bank,
    async play(page) {
      for (const text of ['Go', 'Check the nodes’ code']) await page.getByText(text, { exact: true }).click()
    },
  },
  dialog('search', bank, page => page.keyboard.press('Control+k')),
  dialog('shortcuts', bank, page => page.keyboard.press('?')),
]
