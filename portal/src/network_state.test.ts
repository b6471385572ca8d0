import { expect, test } from 'vitest'
import type { Member, Network } from './api/portal'
import { nextStep, type Recovering } from './screens/recovery/next_step'
import { tasksAt } from './app/tasks'
import { addressForOthers } from './network/kind'
import { attention, cannotOpen, quorumLost, stateOf } from './network/state'
import { networkTasks } from './screens/overview/tasks'
import { dateTime } from './ui/format'
import { canonical } from './network/votes'

const since = '2026-05-01T12:00:00Z'
const bank = (reason: string, operation?: string) =>
  ({
    name: 'bank',
    operation: operation ? { kind: operation, steps: [] } : null,
    status: {
      conditions: [
        {
          type: 'Available',
          status: 'False',
          severity: 'Error',
          reason,
          message: '1 of 3 voting nodes are left: nothing can be committed',
          since,
        },
        { type: 'QuorumAtRisk', status: 'True', severity: 'Error', reason: 'OneMoreLoss', since },
        { type: 'Degraded', status: 'True', severity: 'Warning', reason: 'NodesLost', since },
      ],
      nodes: [{ ordinal: 0, role: 'Backup', health: 'NeedsReplacement', reason: 'ended: killed by SIGKILL' }],
    },
  }) as unknown as Network

test('only missing shares make a recovery impossible', () => {
  const n = bank('RecoverySharesMissing')
  expect(cannotOpen(n)).toBe(n.status.conditions![0]!.message)
  expect(cannotOpen(bank('ServiceRecovering'))).toBe('')
})

test('a lost quorum is reported once, and recovery is offered unless it runs', () => {
  expect(quorumLost(bank('QuorumLost'))).toContain('1 of 3')
  expect(quorumLost(bank('QuorumLost', 'replace'))).toContain('1 of 3')
  expect(quorumLost(bank('QuorumLost', 'recover'))).toBe('')
  expect(quorumLost(bank('NoPrimary'))).toBe('')
  expect(attention(bank('QuorumLost')).map(a => a.text)).toEqual([
    'Not available: 1 of 3 voting nodes are left: nothing can be committed',
  ])
  expect(
    attention(bank('NoPrimary'))
      .map(a => a.text)
      .slice(1),
  ).toEqual([
    'Writes stop if one more node is lost',
    'Degraded: nodes lost',
    'Node 0 is being replaced (ended: killed by SIGKILL)',
  ])
})

test('the to-do list tells a loss of nodes, and a wait for a recovery, once', () => {
  const actions = (n: Network, ...own: string[]) =>
    networkTasks(
      n,
      own.map(kind => ({ kind, tone: 'attention', text: '' })),
    ).map(line => line.action)
  expect(actions(bank('QuorumLost'))).toEqual(['Recover the network'])
  const n = bank('ServiceRecovering', 'recover')
  n.status.nodes = []
  n.status.conditions = [
    { type: 'WaitingForMembers', status: 'True', severity: 'Warning', reason: 'RecoveryVote', since },
  ]
  expect(actions(n, 'vote')).toEqual(['Recovery', 'See the steps'])
  expect(actions(n, 'recovery')).toEqual(['See the steps'])
})

test('the side bar counts an outage where its task leads', () => {
  const counts = (n: Network) => ['nodes', 'recovery'].map(at => tasksAt(n, at))
  expect(counts(bank('QuorumLost'))).toEqual([0, 1])
  const attached = { ...bank('NoAnswer'), attached: { hasFiles: true } }
  attached.status.conditions!.length = 1
  expect(counts(attached)).toEqual([0, 1])
})

test('a task shows a time as the rest of the page does', () => {
  const n = bank('QuorumLost')
  n.status.conditions![0]!.message = `since ${since}`
  expect(attention(n)[0]!.text).toBe(`Not available: since ${dateTime(since)}`)
})

test('a command for another machine has no loopback address, if the network has another', () => {
  const shown = (appUri: string, ...addresses: string[]) =>
    addressForOthers({ attached: {}, status: { appUri, nodes: addresses.map(address => ({ address })) } } as Network)
  expect(shown('https://127.0.0.1:8002', '[::1]:8000', '', '192.0.2.2:8000')).toBe('https://192.0.2.2:8000')
  expect(shown('https://localhost.example', '192.0.2.2:8000')).toBe('https://localhost.example')
  expect(shown('https://localhost:8000', '127.0.0.1:8000')).toBe('https://localhost:8000')
})

test('a foreign node is reported until it is gone and the keys that it knows are replaced', () => {
  const told = (status: string, reason: string) =>
    attention({
      name: 'bank',
      status: {
        conditions: [
          {
            type: 'ForeignNodes',
            status,
            severity: status === 'True' ? 'Error' : 'Ok',
            reason,
            message: 'node x',
            since,
          },
        ],
      },
    } as unknown as Network).map(a => [a.tone, a.text, a.to])
  expect(told('True', 'BeingRemoved')).toEqual([
    ['failed', 'Unapproved node in the network: node x', '/networks/bank/nodes'],
  ])
  expect(told('True', 'KeysKnown')).toEqual([
    ['failed', 'An unapproved node knows the keys of the service: node x', '/networks/bank/settings'],
  ])
  expect(told('False', 'AllWell')).toEqual([])
})

test('the server says how severe a condition is', () => {
  const of = (type: string, severity: string) => {
    const n = {
      name: 'bank',
      status: { provisioningState: 'Succeeded', conditions: [{ type, severity, status: 'x', since }] },
    } as unknown as Network
    return [...attention(n).map(a => a.tone), stateOf(n)[1]]
  }
  expect(of('UpgradeAvailable', 'Info')).toEqual(['stopped', 'Healthy'])
  expect(of('BackupRecent', 'Warning')).toEqual(['attention', 'Attention'])
  expect(of('BackupRecent', 'Error')).toEqual(['failed', 'Action required'])
  expect(of('Available', 'Ok')).toEqual(['Healthy'])
  expect(of('Progressing', 'Info')).toEqual(['Healthy'])
})

test('a link replaces the command at the end of a message', () => {
  const c = {
    type: 'WaitingForMembers',
    status: 'True',
    severity: 'Warning',
    since,
    message: 'members vote (synod recovery open)',
  }
  expect(attention({ name: 'bank', status: { conditions: [c] } } as unknown as Network)[0]!.text).toBe(
    'Waiting for members: members vote',
  )
})

test('a wait for members links to the page where they act', () => {
  const to = (reason: string) =>
    attention({
      name: 'bank',
      status: { conditions: [{ type: 'WaitingForMembers', status: 'True', severity: 'Warning', reason, since }] },
    } as unknown as Network)[0]!.to
  expect(['RecoveryVote', 'RecoveryShares', 'ReleaseApproval', 'MembersToOpen', 'MembersToActivate'].map(to)).toEqual(
    ['recovery', 'recovery?share', 'proposals', 'proposals', 'members'].map(x => `/networks/bank/${x}`),
  )
  const recovering = (status: string) =>
    stateOf({
      name: 'bank',
      operation: { kind: 'recover', steps: [] },
      status: {
        conditions: [{ type: 'WaitingForMembers', status, severity: status === 'True' ? 'Warning' : 'Ok', since }],
      },
    } as unknown as Network)
  expect([recovering('True'), recovering('False')]).toEqual([
    ['attention', 'Waiting for members'],
    ['working', 'Recovering'],
  ])
})

test('a recovery says at each moment what comes next, and for whom', () => {
  const member = (id: string, more: object = {}) =>
    ({
      memberId: id,
      status: 'Active',
      certificate: '',
      publicEncryptionKey: 'K',
      memberData: { identifier: id },
      ...more,
    }) as Member
  const operator = member('op', { memberData: { is_operator: true } })
  const members = [
    member('carol'),
    member('alice'),
    member('bob'),
    member('dave', { status: 'Accepted' }),
    { ...operator, publicEncryptionKey: undefined },
  ]
  const at = (service_status: string, more: Partial<Recovering> = {}) =>
    ({
      service_status,
      recovery_threshold: 2,
      members: { alice: false, bob: false, carol: false },
      ...more,
    }) as Recovering
  const is = (s: Recovering | null | undefined, ballots?: Record<string, string>, all = members, n: object = {}) => {
    const next = nextStep({ name: 'bank', status: {}, ...n } as Network, s, all, ballots)
    return next && [next.act, ...next.who].join(' ')
  }
  const recover = { operation: { kind: 'recover' } }
  expect(is(undefined)).toBeUndefined() // no node responds
  expect(is(null)).toBeUndefined() // there was no recovery
  expect(is(null, undefined, members, recover)).toBe('follow')
  expect(is(at('Open'), undefined, members, recover)).toBe('follow') // of the recovery before
  expect(is(at('Open'), undefined, members, bank('QuorumLost'))).toBeUndefined()
  expect(is(at('Recovering'), undefined, members, recover)).toBe('propose alice bob carol')
  expect(is(at('Recovering'), {})).toBe('vote alice bob carol')
  expect(is(at('Recovering'), { alice: 'ballot' })).toBe('vote bob carol')
  expect(is(at('Recovering', { resume_waits_for: 1 }))).toBe('')
  expect(is(at('Recovering'), undefined, [member('alice', { publicEncryptionKey: undefined }), operator])).toBe('')
  expect(is(at('WaitingForRecoveryShares'))).toBe('share alice bob carol')
  expect(is(at('WaitingForRecoveryShares', { members: { alice: true, bob: false, carol: false } }))).toBe(
    'share bob carol',
  )
  expect(is(at('WaitingForRecoveryShares', { members: { alice: true, bob: true, carol: false } }))).toBe('')
  expect(is(at('Open'))).toBe('')
})

test('a duplicate proposal is recognised whatever its key order and line ends', () => {
  const open = (next: string) => ({ actions: [{ name: 'open', args: { a: 'before', b: next } }] })
  expect(canonical({ actions: [{ args: { b: 'after\r\n', a: 'before\n' }, name: 'open' }] })).toBe(
    canonical(open('after')),
  )
  expect(canonical(open('another'))).not.toBe(canonical(open('after')))
})

test('a network that is down until members act needs more than attention', () => {
  const n = bank('ServiceRecovering')
  n.status.conditions = [
    n.status.conditions![0]!,
    { type: 'WaitingForMembers', status: 'True', severity: 'Warning', reason: 'RecoveryVote', since },
  ]
  expect(stateOf(n)).toEqual(['failed', 'Waiting for members'])
})

test('a status that is not recent is unknown, and no outage', () => {
  const conditions = [{ type: 'Available', status: 'Unknown', reason: 'Stale', severity: 'Warning' }]
  const n = { name: 'bank', status: { provisioningState: 'Succeeded', conditions } } as Network
  expect(stateOf(n)).toEqual(['unknown', 'Unknown'])
  expect(attention(n).map(a => a.text)).toEqual([expect.stringContaining('The state is unknown')])
})
