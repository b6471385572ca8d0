// The state of a network in words, and the actions that it needs.
import { Link } from 'wouter'
import type { Condition, Network, Operation } from '../api/portal'
import { Icon } from '../ui/icons'
import { Glyph, Notice, dateTime, spaced, timeOf, type Tone } from '../ui/ui'
import { lacks } from './kind'

export interface Attention {
  kind?: string
  tone: Tone
  text: string
  to?: string
  action?: string
}

// taskKey tells React which task a line is. By position alone, a link that has the focus or is being clicked
// would get another target when the list changes.
export const taskKey = (tasks: Attention[], i: number) =>
  `${tasks[i]!.to} ${tasks.slice(0, i).filter(t => t.to === tasks[i]!.to).length}`

const days = (at?: string) =>
  at && !at.startsWith('0001') ? Math.floor((Date.parse(at) - Date.now()) / 86400e3) : undefined

export const ready = (n: Network) =>
  (n.status.nodes ?? []).filter(s => s.health === 'Ok' && (s.role === 'Primary' || s.role === 'Backup')).length

// quorumLost returns the reason why nothing can be committed until lost nodes return, or ''.
export function quorumLost(n: Network): string {
  const c = n.status.conditions?.find(x => x.type === 'Available')
  return c?.status === 'False' && c.reason === 'QuorumLost' && n.operation?.kind !== 'recover'
    ? c.message || 'Too few nodes are left'
    : ''
}

// outage returns the condition Available of a network that should serve, and does not.
export const outage = (n: Network) =>
  n.status.conditions?.find(c => c.type === 'Available' && c.status === 'False' && c.severity !== 'Info')

// cannotOpen returns why nobody can open the recovered service, and what to do instead, or ''.
export const cannotOpen = (n: Network): string =>
  n.status.conditions?.find(c => c.type === 'Available' && c.reason === 'RecoverySharesMissing')?.message ?? ''

// stale reports whether the managed service has not observed the network recently.
export const stale = (n: Network): boolean =>
  !!n.status.conditions?.some(c => c.type === 'Available' && c.reason === 'Stale')

// readyWords says how many nodes are ready.
export const readyWords = (n: Network): string => (stale(n) ? 'not known' : `${ready(n)} of ${n.nodeCount} ready`)

export const paused = (n: Network) => n.status.runningState === 'Paused' || n.runningState === 'Paused'

// silence returns why no node can be asked, or ''.
export function silence(n: Network): string {
  if (ready(n)) return ''
  if (paused(n)) return 'The network is paused.'
  return stale(n) ? 'The state of the nodes is unknown.' : 'No node responds.'
}

export function certificateDays(n: Network): number | undefined {
  const all = (n.status.nodes ?? [])
    .filter(s => s.role !== 'Retired')
    .map(s => days(s.certificateNotAfter))
    .filter(d => d !== undefined)
  return all.length ? Math.min(...all) : undefined
}

// tones shows how severe the server calls a condition.
const tones: Record<string, Tone | undefined> = { Info: 'stopped', Warning: 'attention', Error: 'failed' }

// words are a condition's text, and the page and name of where to act.
const words: Record<string, (c: Condition) => [text: string, to: string, action: string]> = {
  QuorumAtRisk: c => [c.message ? 'Writes are at risk' : 'Writes stop if one more node is lost', 'nodes', 'Nodes'],
  Degraded: () => ['Degraded', 'nodes', 'Nodes'],
  CertsValid: () => ['A certificate expires soon', 'nodes', 'Nodes'],
  Available: c => (c.severity === 'Info' ? ['Not available', '', 'Overview'] : ['Not available', 'nodes', 'Nodes']),
  WaitingForMembers: c => [
    'Waiting for members',
    ...((c.reason === 'RecoveryShares'
      ? ['recovery?share', 'Submit your share']
      : c.reason?.startsWith('Recovery')
        ? ['recovery', 'Recovery']
        : c.reason !== 'MembersToActivate'
          ? ['proposals', 'Proposals']
          : ['members', 'Members']) as [string, string]),
  ],
  UpgradeAvailable: () => ['New release available', 'upgrades', 'Upgrades'],
  ForeignNodes: c =>
    c.reason === 'KeysKnown'
      ? ['An unapproved node knows the keys of the service', 'settings', 'Pause and resume']
      : ['Unapproved node in the network', 'nodes', 'Nodes'],
  BackupRecent: () => ['No recent backup', 'backups', 'Back up'],
  BackupOffServer: () => ['No backup elsewhere', 'backups?schedule', 'Choose a store'],
  LedgerWhole: c =>
    c.reason === 'Damaged'
      ? ['The ledger is damaged', 'logs', 'Logs']
      : ['Earlier ledger files are missing', 'nodes', 'Nodes'],
  DisksDurable: () => ['The disks do not keep the ledger', 'backups', 'Back up'],
  DisksKept: () => ['Earlier disks may have data that the network lacks', 'nodes', 'Nodes'],
  HistoryProven: () => ['The history is not proven', 'trust', 'Trust'],
  HistoryErased: () => ['Retention', 'backups', 'Backups'],
  NodesAllowed: () => ['A node is out of date', 'nodes', 'Nodes'],
  MembersInControl: () => ['Members are not in control', 'members', 'Members'],
  OperatorInApplications: c =>
    c.reason === 'OldNodes'
      ? ['Applications see the operator', 'upgrades', 'Upgrades']
      : ['Applications see the operator', 'members', 'Members'],
  SuccessionMissing: () => ['Members have not approved the recovery', 'recovery', 'Recovery'],
  SurvivesReboot: () => ['A reboot would need a manual recovery', 'recovery', 'Recovery'],
  Stalled: () => ['The managed service cannot go on', 'nodes', 'Nodes'],
  JobsFailing: () => ['A job of the application fails', 'requests', 'Requests'],
  BatchesRefused: () => ['A batch of log lines was refused', 'metrics', 'Metrics'],
  CredentialsEnding: () => ['A credential needs renewal', 'access', 'Users and tokens'],
  StoreFull: () => ['The network is full', 'metrics', 'Metrics'],
  MemoryLow: () => ['Memory is running out', 'metrics', 'Metrics'],
  DiskLow: () => ['Disk space is running out', 'metrics', 'Metrics'],
  AddressOutdated: c => [
    c.reason === 'Moving' ? 'The network moves to a new address' : 'The network cannot move to its new address',
    'nodes',
    'Nodes',
  ],
  LogsExported: () => ['Logs are not exported', 'logs', 'Logs'],
}

// instead has the place of a task whose own page an attached network lacks.
const instead: Record<string, [to: string, action: string]> = { JobsFailing: ['app', 'Application'] }

// reasons explain the conditions that have no message. '' adds nothing to the condition's own text.
const reasons = new Map([
  ['OneMoreLoss', ''],
  ['NodesMissing', 'fewer nodes run than the network should have'],
  ['NoAnswer', 'no node responds'],
  ['NoPrimary', 'the nodes have not elected a primary'],
  ['Endpoint', 'the network’s address does not respond'],
  ['ServiceOpening', 'the service is not open yet'],
  ['ServiceRecovering', 'the service is being recovered'],
  ['ServiceWaitingForRecoveryShares', 'the service waits for recovery shares'],
])

const reasonWords = (reason = '') => reasons.get(reason) ?? spaced(reason).toLowerCase()

// A message can have the command that helps. Here, a link does.
const COMMAND = / \(synod [^()]+\)/

// A message has its times in the form for programs.
const TIME = /\d{4}-\d\d-\d\dT[\d:]{8}Z/g

const messageOf = (c: Condition) => c.message?.replace(COMMAND, '').replace(TIME, at => dateTime(at))

// placeOf returns the page on which to act. An attached network has nothing to do about an outage under Nodes.
function placeOf(n: Network, c: Condition, place: [to: string, action: string]): [to: string, action: string] {
  if (n.attached && c.type === 'Available') return ['recovery', 'Recovery']
  if (c.type === 'Available' && quorumLost(n)) return ['recovery', 'Recover the network']
  return lacks(n, place[0]) ? (instead[c.type] ?? ['nodes', 'Nodes']) : place
}

// attention lists problems and tasks, the most severe first.
export function attention(n: Network): Attention[] {
  const out: Attention[] = []
  const at = `/networks/${n.name}`
  const s = n.status
  if (s.provisioningState === 'Failed')
    out.push({ tone: 'failed', text: 'The last operation failed.', to: `${at}/settings`, action: 'See operations' })
  if (stale(n)) {
    const observed = timeOf(s.observedAt)
    const when = observed ? `since ${dateTime(observed)}` : 'recently'
    const text = `The state is unknown: the managed service has not observed this network ${when}.`
    return [...out, { kind: 'Available', tone: 'unknown', text, to: `${at}/nodes`, action: 'Nodes' }]
  }
  const lost = quorumLost(n)
  const recovering = !!s.waiting && s.waiting.for !== 'Successions' // the lost nodes are no task of their own
  const waits = s.conditions?.some(c => c.type === 'WaitingForMembers' && c.status === 'True')
  for (const c of s.conditions ?? []) {
    const tone = tones[c.severity ?? 'Ok']
    if (!tone || !(c.type in words)) continue
    if (lost && (c.type === 'QuorumAtRisk' || c.type === 'Degraded')) continue // implied by the lost quorum
    if (c.type === 'Available' && ['ServiceOpening', 'ServiceRecovering'].includes(c.reason ?? '') && waits) continue // WaitingForMembers says the same
    if (recovering && c.type === 'SurvivesReboot') continue
    const [text, ...place] = words[c.type]!(c)
    const [to, action] = placeOf(n, c, place)
    out.push({
      kind: c.type,
      tone,
      text: [text, messageOf(c) || reasonWords(c.reason)].filter(Boolean).join(': '),
      to: `${at}/${to}`,
      action,
    })
  }
  for (const node of lost || recovering || n.attached ? [] : (s.nodes ?? [])) {
    if (node.health === 'NeedsReplacement')
      out.push({
        tone: 'attention',
        text: `Node ${node.ordinal} is being replaced${node.reason ? ` (${node.reason})` : ''}`,
        to: `${at}/nodes`,
        action: 'Nodes',
      })
    if (node.health === 'Unknown' && node.role !== 'Retired' && s.runningState !== 'Paused')
      out.push({
        tone: 'unknown',
        text: `Node ${node.ordinal} does not respond${node.reason ? `: ${node.reason}` : ''}`,
        to: `${at}/nodes`,
        action: 'Nodes',
      })
  }
  const rank: Record<string, number> = { failed: 0, attention: 1, unknown: 2, working: 3, stopped: 4, healthy: 5 }
  return out.sort((a, b) => rank[a.tone]! - rank[b.tone]!)
}

const kinds: Record<string, [doing: string, done: string]> = {
  create: ['Creating', 'Creation'],
  delete: ['Deleting', 'Deletion'],
  update: ['Updating', 'Update'],
  backup: ['Backing up', 'Backup'],
  restore: ['Restoring', 'Restore'],
  upgrade: ['Upgrading', 'Upgrade'],
  renew: ['Renewing', 'Certificate renewal'],
  recover: ['Recovering', 'Recovery'],
  rehearse: ['Rehearsing', 'Rehearsal'],
  replace: ['Replacing a node', 'Node replacement'],
}

// kindWords names an operation.
export const kindWords = (kind: string) => kinds[kind]?.[1] ?? kind[0]!.toUpperCase() + kind.slice(1)

const results: Record<string, [Tone, string]> = {
  Succeeded: ['healthy', 'Succeeded'],
  Failed: ['failed', 'Failed'],
  Canceled: ['stopped', 'Cancelled'],
}

// operationState is the state of an operation, in a word.
export const operationState = (o: Operation): [Tone, string] =>
  o.ended ? (results[o.status] ?? ['unknown', o.status]) : ['working', 'Running']

export function stateOf(n: Network): [Tone, string] {
  if (stale(n)) return ['unknown', 'Unknown']
  if (n.status.waiting?.people === false) return ['working', 'Keepers are recovering']
  if (n.operation && attention(n).some(a => a.kind === 'WaitingForMembers')) return ['attention', 'Waiting for members']
  if (n.operation) {
    const steps = n.operation.steps ?? []
    const done = steps.filter(s => s.endedAt && !s.endedAt.startsWith('0001')).length
    const verb = kinds[n.operation.kind]?.[0] ?? 'Working'
    return ['working', steps.length ? `${verb}, step ${Math.min(done + 1, steps.length)}` : verb]
  }
  if (paused(n)) return ['stopped', 'Paused']
  const worst = attention(n).find(x => x.tone !== 'stopped') // information needs no action
  if (n.status.provisioningState === 'Failed') return ['failed', 'Failed']
  if (n.status.waiting && worst?.kind === 'SuccessionMissing') return [worst.tone, 'Waiting for members']
  if (outage(n) && worst?.kind === 'WaitingForMembers') return ['failed', 'Waiting for members']
  if (!worst)
    return n.status.provisioningState === 'Succeeded'
      ? ['healthy', 'Healthy']
      : ['working', n.status.provisioningState ?? 'Accepted']
  return [
    worst.tone,
    worst.tone === 'failed' ? 'Action required' : worst.tone === 'unknown' ? 'No response' : 'Attention',
  ]
}

// These kinds of tasks only wait for somebody. Nothing is wrong, so they get no colour of a warning.
const calm = new Set([
  'WaitingForMembers',
  'SuccessionMissing',
  'activation',
  'vote',
  'withdrawal',
  'rules',
  'recovery',
  'share',
  'succession',
  'members',
  'record',
  'compare',
])

export const TaskGlyph = ({ task }: { task: Attention }) =>
  calm.has(task.kind ?? '') ? <Icon name="todo" className="todo" /> : <Glyph tone={task.tone} />

// WaitingNotice shows the task that a network waits for, with a link to it.
export function WaitingNotice({ n }: { n: Network }) {
  const a = attention(n).find(x => x.kind === 'WaitingForMembers')
  return a ? (
    <Notice
      tone="info"
      actions={
        <Link className="button" href={a.to!}>
          {a.action}
        </Link>
      }
    >
      {a.text}
    </Notice>
  ) : null
}
