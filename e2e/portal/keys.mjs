// Alice signs the proposals about keys in her browser, and Bob votes on the command line. owners.mjs has the arguments.
import assert from 'node:assert/strict'
import { file as read, manage, owner, path, reach, story, synod } from './owners.mjs'

const both = ['--as', 'alice', '--as', 'bob']

// found returns a function that runs members' commands.
function found() {
  for (const name of ['alice', 'bob', 'cy']) synod('member', 'keygen', '--name', name)
  for (const name of ['ann', 'ann2']) synod('user', 'keygen', '--name', name)
  const founder = name => ['--members', `{certificate:${name}_cert.pem,encryption-key:${name}_enc_pubk.pem,identifier:${name}}`]
  manage('network', 'create', 'bank', '--node-count', '1', '--app-type', 'customImage', ...founder('alice'), ...founder('bob'))
  const at = reach('service_cert.pem')
  const member = (...args) => synod(...args, ...at)
  member('member', 'activate', ...both)
  manage('network', 'wait', 'bank', '--healthy')
  member('user', 'add', 'ann_cert.pem', '--data', '{"name":"Ann"}', ...both)
  member('proposal', 'create', '--action', 'set_recovery_threshold', '--arg', 'recovery_threshold=1', '--vote', ...both)
  return member
}

await story(async () => {
  const member = found()
  const users = () => JSON.parse(member('user', 'list', '-o', 'json'))
  const [ann] = users()
  const alice = await owner('alice')
  // Each proposal makes the node delete the decided ones, which the page may just have listed as open.
  alice.expected.push(/status of 404 .*\/gov\/members\/proposals\/[0-9a-f]{64}/)
  const pass = async toProposal => {
    await alice.sign('Propose and accept')
    await toProposal?.()
    await alice.page.waitForURL(/proposals\/[0-9a-f]{64}/)
    member('proposal', 'vote', alice.page.url().split('/').pop(), '--as', 'bob')
  }
  await alice.link('bank').first().click()
  await alice.go('Members')
  await alice.importKey(['alice_cert.pem', 'alice_privk.pem', 'alice_enc_privk.pem', 'alice_enc_pubk.pem'])

  await alice.sees('Members have chosen that each of the 2 holders')
  await alice.button('Propose to require 2 shares').click()
  await pass()
  assert.match(member('status', '--as', 'bob'), /recovery shares \(2 of 2 needed\)/)

  await alice.go('Users and tokens')
  await alice.button('Replace key', alice.row('Ann')).click()
  const propose = async file => {
    await alice.dialog.getByLabel('Certificate file').first().setInputFiles(path(file))
    await alice.page.waitForFunction(text => document.querySelector('[role=dialog] textarea').value.includes(text), read(file).split('\n').at(-3))
    await alice.button('Propose', alice.dialog).click()
  }
  await propose('ann_cert.pem')
  await alice.sees('already has this key')
  await alice.seen('user-new-key')
  await propose('ann2_cert.pem')
  await pass()
  assert.deepEqual(users(), [{ ...ann, certificate: read('ann2_cert.pem') }])

  await alice.go('Users and tokens')
  await alice.button('Propose removal', alice.row('Ann')).click()
  await pass()
  assert.deepEqual(users(), [])

  // The removal of a member also ends what its key could do as a user.
  member('member', 'add', 'cy_cert.pem', ...both)
  member('user', 'add', 'cy_cert.pem', ...both)
  member('member', 'activate', '--as', 'cy')
  assert.equal(users().length, 1)
  await alice.go('Members')
  await alice.button('Propose removal', alice.row(/^cy/)).click()
  await pass(() => alice.review())
  assert.deepEqual(users(), [])
  assert.throws(() => member('proposal', 'create', '--action', 'trigger_snapshot', '--as', 'cy'), /InvalidAuthenticationInfo/)
})
