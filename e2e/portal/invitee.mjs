// An invitee is offered nothing that needs a vote, until the members have admitted her. Everybody's browser translates
// the pages meanwhile, each in another way.
//
// usage: node invitee.mjs SIGN-IN-ADDRESS DATA DIR
import assert from 'node:assert/strict'
import { accept, propose } from './invite.mjs'
import { browser, manage, origin, owner, story, synod } from './owners.mjs'
import { person } from './person.mjs'
import { isCurrent, isTranslated, translate } from './translator.mjs'

synod('member', 'keygen', '--name', 'alice', '--enc-key')
manage('network', 'create', 'bank', '--node-count', '1', '--app-type', 'sample', '--members', '{certificate:alice_cert.pem,encryptionkey:alice_enc_pubk.pem,identifier:alice}')

const NEEDS_A_VOTE = /^(Propose|Replace key|Add (member|user|token issuer|a comment)|Invite organisation|New proposal|Withdraw|Accept$|Reject$|Roll back|Join as)/

async function offers(who) {
  const main = who.front().getByRole('main')
  return main.getByRole('button', { name: NEEDS_A_VOTE }).or(main.getByRole('link', { name: NEEDS_A_VOTE })).allInnerTexts()
}

// verdictChanges verifies a transaction twice in one dialog. The second time, the server sends the receipt of another.
async function verdictChanges(who) {
  const verdict = kind => who.dialog.locator(`[data-verdict=${kind}]`)
  await who.open(`${origin}/portal/networks/bank/ledger/1`)
  await who.button('Fetch and verify the receipt').click()
  await verdict('verified').getByText(/verified/i).first().waitFor()
  await isCurrent(who)
  assert.equal(await isTranslated(verdict('verified')), true)
  await who.page.route(/receipt\?transaction_id/, route => route.continue({ url: route.request().url().replace('=2.1', '=2.3') }))
  await who.button('Fetch and verify the receipt').click()
  await verdict('refused').getByText('Not verified').waitFor()
  assert.equal(await verdict('verified').count(), 0)
}

await story(async () => {
  const alice = await owner('alice')
  await translate(alice, 'script')
  await alice.visit('/members')
  await alice.importKey(['alice_cert.pem', 'alice_privk.pem', 'alice_enc_privk.pem'])
  const watchers = []
  for (const style of ['swaps', 'overwrites']) {
    const who = await owner(style)
    await translate(who, style)
    await who.visit('/members')
    await who.sees('0 of 1 members are active.')
    await isCurrent(who)
    watchers.push(who)
  }
  await alice.join()
  for (const who of watchers) {
    await who.sees('1 of 1 members are active.')
    await who.row('alice').getByText('Active').waitFor()
    await isCurrent(who)
    // The name of the page is the only text of its element, and React writes such a text in another way.
    await who.page.goto(`${origin}/portal/docs/operate/portal`)
    await who.link('managed service').first().click()
    await who.page.getByRole('heading', { level: 1, name: /managed service/i }).waitFor()
    await isCurrent(who)
    await who.page.goto('about:blank')
  }

  const rose = await person(browser, origin, 'Rose')
  await translate(rose, 'wraps')
  await rose.open(/https:\S+/.exec(manage('network', 'invite', 'bank', 'Florist'))[0])
  await rose.page.getByLabel('Member name').fill('Rose')
  await accept(rose)
  await rose.sees('Your key has no vote in this network.')
  await rose.sees('1 of 1 members are active.')
  await rose.checkCode()
  assert.equal(await isTranslated(rose.row('Rose').getByText('Rose')), false)
  assert.equal(await isTranslated(rose.row('Rose').getByText('Wants to join')), true)
  for (const [place, text] of [['Proposals', 'Your key has no vote'], ['Application', 'Endpoints'], ['Users and tokens', 'Token issuers'], ['Members', 'Wants to join']]) {
    await rose.go(place)
    await rose.sees(text)
    await isCurrent(rose)
    assert.deepEqual(await offers(rose), [], place)
    await rose.kept(`invitee-${place.split(' ')[0].toLowerCase()}`)
  }

  // The two translators reach the labels of a check code at different times, so the two people compare only its words.
  for (const who of [alice, rose]) who.checkCode = (at = who.page) => who.front(at).locator('.check-words').first().innerText()
  await propose(alice, rose, async () => {
    await alice.dialog.getByText('Florist').waitFor()
    assert.equal(await isTranslated(alice.dialog.locator('.items').first()), false, 'what is signed stays as it is')
    await alice.kept('translated-signing')
  })
  await rose.activated()
  await rose.sees('2 of 2 members are active.')
  await rose.button('Replace key', rose.row('Rose')).waitFor()
  await rose.button('Propose removal', rose.row('alice')).waitFor()
  assert.equal(await rose.page.getByText('Your key has no vote').count(), 0)
  await isCurrent(rose)
  await alice.sees('2 of 2 members are active.')
  await isCurrent(alice)
  await verdictChanges(rose)
  assert.deepEqual(rose.faults(), [])
})
