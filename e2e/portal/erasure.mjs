// The part of entries.mjs that erases the ledger's entries, deletes the ledger, and gets the later entries back.
import assert from 'node:assert/strict'
import { hands, look } from './apps.mjs'
import { kept } from './browser.mjs'
import { pressToSign } from './passphrase.mjs'

function steps(me) {
  const { page } = me
  const { button, link, table, dialog, go } = hands(me)
  const main = page.getByRole('main')
  const row = text => table('Backups').getByRole('row').filter({ hasText: text })
  return {
    page, button, link, table, dialog, go, main, row,
    confirm: () => dialog.getByLabel('Type audit to confirm').fill('audit'),
    // backUp returns the name of the new backup.
    async backUp() {
      await go('Backups')
      await button('Back up now').click()
      await button('Back up now', dialog).click()
      await link('All backups').waitFor()
      const [name] = (await main.innerText()).match(/audit-\d{8}-\d{6}/)
      await link('All backups').click()
      await row(name).waitFor()
      return name
    },
    async append(contents) {
      await button('Append entry').click()
      await dialog.getByLabel('Contents', { exact: true }).fill(contents)
      await button('Append entry', dialog).click()
      await dialog.getByText('Verified in this browser').waitFor()
      const [seqno] = (await dialog.getByRole('heading').first().innerText()).match(/\d+$/)
      await button('Close').click()
      return seqno
    },
  }
}

// erase begins and ends on the page of entries. The ledger has notarized the file.
export async function erase(me, file) {
  const { page, button, link, dialog, go, main, row, confirm, backUp, append } = steps(me)
  const last = await append('the last to go')
  const before = await backUp()
  await go('Proposals')
  await link('New proposal').click()
  await main.getByRole('button', { name: /^Delete old transactions/ }).click()
  await page.getByRole('radio', { name: /^Up to a transaction/ }).check()
  await page.getByLabel('Sequence number').fill(last)
  await button('Propose').click()
  await button('Propose and accept').click()
  await page.getByText('Accepted', { exact: true }).first().waitFor()

  await go('Overview')
  await main.getByText(new RegExp(`up to transaction ${last} \\(signed at .* may still be in the backup ${before}`)).waitFor()
  await go('Entries')
  await main.getByText(new RegExp(`deleted the entries up to transaction \\d+\\.${last}\\.`)).waitFor()
  await main.getByText('No entries are left').waitFor()
  assert.equal(await button('Append the first entry').count(), 0)
  await look(me, 'entries-erased')
  await button('Notarize or find a file').click()
  await dialog.getByLabel('File of any kind').setInputFiles(file)
  await dialog.getByText('may have had an entry that is deleted').waitFor()
  assert.equal(await dialog.getByText('lists no entry').count(), 0)
  await kept(me, 'notarize-erased')
  await button('Close').click()

  await go('Backups')
  await main.getByText('Back up first').waitFor() // the only backup is not offered for deletion
  await button('Restore', row(before)).click()
  await dialog.getByText(/erased/).first().waitFor()
  assert.ok(await button('Restore to a new network').isDisabled(), 'the restore waits for the consent')
  await kept(me, 'restore-erased')
  await dialog.getByLabel('Restore it all the same').check()
  assert.ok(await button('Restore to a new network').isEnabled())
  await button('Cancel').click()
  const after = await backUp()
  await row(before).getByText('has erased data').waitFor()
  await look(me, 'backups-erasure')
  await button('Finish the erasure').click()
  await confirm()
  await kept(me, 'finish-erasure')
  await button('Delete 1 backup').click()
  await row(before).waitFor({ state: 'detached' })
  await main.getByText('in none of this network\'s backups').waitFor()
  await button('Restore', row(after)).click()
  await button('Restore to a new network').click({ trial: true }) // this one needs no consent
  await button('Cancel').click()
  await go('Entries')
}

// undelete deletes the ledger right after a write, and gets that entry back from the final backup.
export async function undelete(me) {
  const { page, button, link, table, dialog, go, main, row, confirm, append } = steps(me)
  await go('Overview')
  await main.getByText('only on the server\'s own disk').waitFor()
  await kept(me, 'overview-store')
  await link('Choose a store').click()
  await dialog.getByLabel('Copy each ledger file').check()
  await kept(me, 'schedule')
  await button('Save the schedule').click()
  await button('Restore', row('continuous')).waitFor()
  await go('Entries')
  await append('written after the erasure')

  await go('Settings')
  await button('Delete network').click()
  await dialog.getByText('For 7 days, you can restore').waitFor()
  await confirm()
  await kept(me, 'ledger-delete')
  me.expected.push(/status of (40[49]|50[234]) .*\/networks\/audit/)
  await button('Delete network', dialog).click()
  await link('Its backups').waitFor()
  await page.goto(new URL('/portal/networks', page.url()).href)
  await link('audit', table('Deleted networks')).waitFor()
  await kept(me, 'deleted-networks')
  await link('audit', table('Deleted networks')).click()
  await row('continuous').waitFor()
  await look(me, 'deleted')
  await button('Restore', row('final')).click()
  await kept(me, 'undelete')
  await button('Restore audit').click()

  // The browser checks the new key against what it knew. A first contact would have no such words.
  await main.getByText(/This browser has checked the recovery.*Nothing that you have seen is lost/).waitFor()
  await pressToSign(button('Approve as alice'))
  await main.getByText('The service is open. Nothing to do.').waitFor()
  await go('Entries')
  await table('Entries').getByText('written after the erasure').waitFor()
  await main.getByText('Retention has deleted the entries').waitFor()
  await button(/^Verify /).click()
  await dialog.getByText('Verified in this browser').waitFor()
  await dialog.getByText('created in this browser').waitFor()
  await button('Close').click()
}
