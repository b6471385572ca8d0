// The command line says what the stories have led to, and each browser says the same.
import assert from 'node:assert/strict'
import { call } from './client.mjs'
import { eventually, json } from './machines.mjs'
import { aside, members } from './people.mjs'

// truth is what the stories have done so far.
export const truth = {
  proposals: {}, // states by ID
  reboot: 'People',
  entries: 0, // in the application
  issuers: 0,
}

const nameOf = member => member.memberData.identifier
const mentions = (text, part) => assert.ok(text.includes(part), `got ${text}\nwant ${part}`)

// askCommandLine uses the key files that the browsers have saved. waits has the kinds of each member's tasks.
async function askCommandLine(waits) {
  const keys = Object.keys(members).flatMap(name => ['--as', `${name}.pem`])
  const [status, network, all, proposals] = await Promise.all([json('status', ...keys), json('network', 'show'), json('member', 'list'), json('proposal', 'list')])
  assert.equal(status.health, 'healthy')
  assert.deepEqual([status.warnings, status.unknown], [[], []])
  // The kind "record" is about this machine, on which nobody has joined.
  const tasksOf = name => status.waiting.filter(task => task.member === `${name}.pem` && task.kind !== 'record')
  for (const name in members) assert.deepEqual(tasksOf(name).map(task => task.kind), waits[name] ?? [], JSON.stringify(status.waiting))
  const people = all.filter(m => !m.memberData.is_operator)
  assert.deepEqual(people.map(m => `${nameOf(m)} ${m.status}`).sort(), ['Alice Active', 'Bob Active', 'Carol Active'])
  assert.deepEqual(people.map(m => m.memberId).sort(), status.you.map(you => you.member_id).sort())
  for (const [id, state] of Object.entries(truth.proposals)) assert.equal(proposals.find(p => p.proposalId === id)?.proposalState, state, id)
  assert.equal(network.properties.reboot?.outcome, truth.reboot)
  const readers = network.whoCanRead.sections.filter(s => ['shares', 'operator'].includes(s.topic)).flatMap(s => [s.title, ...s.lines])
  mentions(readers.join(' '), 'The operator can read the private data.')
  return { tasksOf, people, proposals: proposals.filter(p => p.proposalId in truth.proposals), reboot: network.properties.reboot.message, readers }
}

// pages compares each page of a member with what the command line has said. The overview comes last, where members stay.
const pages = {
  async Members(who, { people }) {
    await who.sees('3 of 3 members are active')
    for (const m of people) await who.row(nameOf(m)).filter({ hasText: 'Active' }).filter({ hasText: m.memberId.slice(0, 8) }).waitFor()
  },
  async Proposals(who, { proposals }) {
    for (const { proposalId, proposalState, tally } of proposals) {
      const row = who.row('').filter({ has: who.page.locator(`a[href$="${proposalId}"]`) })
      await row.getByRole('cell', { name: proposalState, exact: true }).waitFor()
      for (const [label, voters] of Object.entries({ For: tally.for, Against: tally.against }))
        if (voters.length) await row.getByText(`${label}: ${voters.map(v => v.name).join(', ')}`, { exact: true }).waitFor()
    }
  },
  async Trust(who, { readers }) {
    await who.sees('Needs the approval of 2 of Alice, Bob, Carol')
    for (const line of readers) await who.panel('Who can read this?').getByText(line, { exact: true }).waitFor()
  },
  Recovery: (who, { reboot }) => who.sees(`After a reboot, ${reboot}.`),
  async Overview(who, { tasksOf }) {
    await who.sees(/^Healthy$/)
    const toDo = who.panel('To do')
    await toDo.locator('.skeletons').first().waitFor({ state: 'detached' })
    const want = tasksOf(who.name)
    await eventually(async () => {
      const own = toDo.getByRole('listitem').filter({ hasText: new RegExp(`^${who.name}: |Review and vote`) })
      const lines = await own.allInnerTexts()
      assert.equal(lines.length, want.length, lines.join(' --- '))
      for (const task of want) mentions(lines.join(' '), task.kind === 'vote' ? 'Review and vote' : task.text)
    })
  },
}

// agreeOnTasks is for the middle of a story.
export const agreeOnTasks = (when, waits) => compare(when, waits, ['Overview'])

async function compare(when, waits, names) {
  const said = await eventually(() => askCommandLine(waits))
  await aside(async () => {
    for (const who of Object.values(members)) {
      for (const name of names) {
        await who.go(name)
        await pages[name](who, said)
        await who.reads(`${name}, ${when}`)
      }
    }
  })
}

export async function agree(story) {
  await compare(`after ${story}`, {}, Object.keys(pages))
  assert.equal((await call('/app/log')).total, truth.entries)
  assert.equal((await call('/app/rules')).issuers.length, truth.issuers)
}

// shownProposal returns the ID of the proposal on a member's page.
export const shownProposal = who => /proposals\/([0-9a-f]{64})/.exec(who.page.url())[1]
