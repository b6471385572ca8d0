// Every action as a pure function from what a form holds to what would be done:
// the request, and the command that does the same. Pages show and run the same
// value, so the two cannot drift.
import * as commands from './commands'

export interface Intent {
  title: string
  cli: commands.Command
  method: string
  path: string // of the ARM API, without api-version; of /gov for governance
  body?: unknown
}

export interface NetworkRef {
  subscription: string
  group: string
  name: string
}

const at = (n: NetworkRef) =>
  `/subscriptions/${encodeURIComponent(n.subscription)}/resourceGroups/${encodeURIComponent(n.group)}/providers/Microsoft.ConfidentialLedger/managedCCFs/${encodeURIComponent(n.name)}`

// networkOf returns the network that a backup comes from. It need not exist any more.
export function networkOf(b: { network?: string }): NetworkRef {
  const [, , subscription = '', , group = '', , , , name = ''] = (b.network ?? '').split('/')
  return { subscription, group, name }
}

export type AfterReboot = 'Keepers' | 'SealedResume' | 'People'

export type Curve = 'secp384r1' | 'secp256r1'

export interface NewNetwork extends NetworkRef {
  location: string
  nodeCount: number
  zones: string[]
  app: 'ledger' | 'sample' | 'shared-risk' | 'four-eyes' | 'registry' | 'key-broker' | 'customImage'
  ledgerType: 'Private' | 'Public'
  constitution: string // '' is the default
  ownConstitution?: boolean // the user wants another one, and may still have to give it
  members: { name: string; certificate: string; encryptionKey?: string; madeHere?: boolean }[]
  policy?: { name: string; content: string } // a file in base64, whose code goes into the charter
  allowUncheckedCode?: boolean // counts only on hardware, without a policy
  afterReboot?: AfterReboot
  allowOperatorShare?: boolean // counts only if no member has an encryption key
  curve?: Curve
  backupTarget: string
  backupEvery: string // '' is none
  deleteProtection: boolean
}

export function createNetwork(n: NewNetwork): Intent {
  const properties: Record<string, unknown> = {
    ...(n.app === 'ledger'
      ? { kind: 'ledger', ledgerType: n.ledgerType }
      : { deploymentType: { languageRuntime: 'JS', appSourceUri: n.app } }),
    nodeCount: n.nodeCount,
    memberIdentityCertificates: n.members.map(m => ({
      certificate: m.certificate,
      ...(m.encryptionKey ? { encryptionkey: m.encryptionKey } : {}),
      tags: { identifier: m.name },
    })),
  }
  if (n.afterReboot) properties.afterReboot = n.afterReboot
  if (n.allowOperatorShare && !n.members.some(m => m.encryptionKey)) properties.allowOperatorShare = true
  if (n.curve) properties.curve = n.curve
  if (n.zones.length) properties.zones = n.zones
  if (n.constitution) properties.constitution = n.constitution
  if (n.deleteProtection) properties.deleteProtection = true
  properties.backupPolicy = { every: n.backupEvery, ...(n.backupTarget ? { target: n.backupTarget } : {}) }
  return {
    title: 'Create network',
    cli: commands.createNetwork(n),
    method: 'PUT',
    path: at(n),
    body: { location: n.location, properties },
  }
}

export function scale(n: NetworkRef, nodeCount: number): Intent {
  return {
    title: 'Scale',
    cli: commands.scale(n, nodeCount),
    method: 'PATCH',
    path: at(n),
    body: { properties: { nodeCount } },
  }
}

export function setRunning(n: NetworkRef, runningState: 'Active' | 'Paused'): Intent {
  return {
    title: runningState === 'Paused' ? 'Pause network' : 'Resume network',
    cli: commands.setRunning(n, runningState),
    method: 'PATCH',
    path: at(n),
    body: { properties: { runningState } },
  }
}

export function setDeleteProtection(n: NetworkRef, deleteProtection: boolean): Intent {
  return {
    title: deleteProtection ? 'Protect from deletion' : 'Allow deletion',
    cli: commands.setDeleteProtection(n, deleteProtection),
    method: 'PATCH',
    path: at(n),
    body: { properties: { deleteProtection } },
  }
}

export function remove(n: NetworkRef, skipBackup: boolean): Intent {
  return {
    title: 'Delete network',
    cli: commands.deleteNetwork(n, skipBackup),
    method: 'DELETE',
    path: `${at(n)}${skipBackup ? '?skipFinalBackup=true' : ''}`,
  }
}

export function replaceNode(n: NetworkRef, ordinal: number, force = false): Intent {
  return {
    title: 'Replace node',
    cli: commands.replaceNode(n, ordinal, force),
    method: 'POST',
    path: `${at(n)}/nodes/${ordinal}/replace`,
    body: force ? { force } : undefined,
  }
}

export function recover(n: NetworkRef): Intent {
  return { title: 'Recover network', cli: commands.recoverNetwork(n), method: 'POST', path: `${at(n)}/recover` }
}

export function backup(n: NetworkRef): Intent {
  return { title: 'Back up now', cli: commands.createBackup(n), method: 'POST', path: `${at(n)}/backup`, body: {} }
}

export interface Schedule {
  every: string
  keep: number
  continuous: boolean
  target?: string // without it, the store stays
}

export function schedule(n: NetworkRef, backupPolicy: Schedule): Intent {
  return {
    title: 'Change the backup schedule',
    cli: commands.scheduleBackups(n, backupPolicy),
    method: 'PATCH',
    path: at(n),
    body: { properties: { backupPolicy } },
  }
}

// restore accepts only the warning that the page has shown. If one has come up since, the server refuses.
export function restore(n: NetworkRef, b: commands.Stored & { restoreWarning?: string }, inPlace: boolean): Intent {
  return {
    title: inPlace ? 'Restore in place' : 'Restore to a new network',
    cli: commands.restoreBackup(n, b, inPlace),
    method: 'POST',
    path: `${at(n)}/restore`,
    body: {
      fileShareName: b.share,
      uri: commands.storeOf(b),
      ...(inPlace ? { inPlace: true } : {}),
      ...(b.restoreWarning ? { acceptErased: true } : {}),
    },
  }
}

export function rehearse(n: NetworkRef, b: commands.Stored): Intent {
  return {
    title: 'Rehearse a restore',
    cli: commands.testBackup(n, b),
    method: 'POST',
    path: `${at(n)}/rehearse`,
    body: { fileShareName: b.share, uri: commands.storeOf(b) },
  }
}

export function removeBackup(n: NetworkRef, b: commands.Stored): Intent {
  const uri = commands.storeOf(b)
  const query = new URLSearchParams({ network: n.name, ...(uri ? { uri } : {}) })
  return {
    title: 'Delete backup',
    cli: commands.deleteBackup(n, b),
    method: 'DELETE',
    path: `/subscriptions/${encodeURIComponent(n.subscription)}/providers/Microsoft.ConfidentialLedger/backups/${encodeURIComponent(b.share)}?${query}`,
  }
}

export function upgrade(n: NetworkRef, release: string): Intent {
  return {
    title: 'Start upgrade',
    cli: commands.startUpgrade(n, release),
    method: 'POST',
    path: `${at(n)}/upgrade`,
    body: { release },
  }
}

export function cancel(id: string): Intent {
  return {
    title: 'Cancel operation',
    cli: commands.cancelOperation(id),
    method: 'POST',
    path: `/providers/Microsoft.ConfidentialLedger/locations/LOCAL/operationStatuses/${id}/cancel`,
  }
}

// Governance: what a member signs.

export interface Action {
  name: string
  args?: unknown
}

export function propose(url: string | undefined, actions: Action[]): Intent {
  return {
    title: 'Propose',
    cli: commands.createProposal(url),
    method: 'POST',
    path: 'members/proposals:create',
    body: { actions },
  }
}

// reopen opens a service that was recovered: it names the identity before, and the new one.
export function reopen(url: string | undefined, previous: string, next: string): Intent {
  // The order is that of the command line, because nodes recognise an equal opening by its bytes.
  const actions = [
    { name: 'transition_service_to_open', args: { next_service_identity: next, previous_service_identity: previous } },
  ]
  return { ...propose(url, actions), cli: commands.openRecovered(url) }
}

export function vote(url: string | undefined, proposalId: string, memberId: string, ballot: string): Intent {
  return {
    title: 'Vote',
    cli: commands.vote(url, proposalId),
    method: 'POST',
    path: `members/proposals/${proposalId}/ballots/${memberId}:submit`,
    body: { ballot },
  }
}

export function withdraw(url: string | undefined, proposalId: string): Intent {
  return {
    title: 'Withdraw',
    cli: commands.withdraw(url, proposalId),
    method: 'POST',
    path: `members/proposals/${proposalId}:withdraw`,
  }
}

// askState asks for the digest of the service's state, which activate then accepts.
export function askState(url: string | undefined, memberId: string): Intent {
  return {
    title: 'Ask for the state',
    cli: commands.activate(url),
    method: 'POST',
    path: `members/state-digests/${memberId}:update`,
  }
}

export function activate(url: string | undefined, memberId: string, stateDigest: string): Intent {
  return {
    title: 'Activate',
    cli: commands.activate(url),
    method: 'POST',
    path: `members/state-digests/${memberId}:ack`,
    body: { stateDigest },
  }
}

// submitShare sends a recovery share, encrypted to the nodes of the service, in base64.
export function submitShare(url: string | undefined, memberId: string, encryptedShare: string): Intent {
  return {
    title: 'Submit a recovery share',
    cli: commands.submitShare(url),
    method: 'POST',
    path: `recovery/members/${memberId}:recover`,
    body: { encryptedShare },
  }
}

// acceptBallot votes only for the text with this SHA-256, so that a vote for a confused
// proposal has no effect.
export function acceptBallot(digest: string): string {
  return `export function vote(proposal, proposerId) {
  // accepts the proposal whose SHA-256 this is, and no other
  const digest = new Uint8Array(ccf.crypto.digest("SHA-256", ccf.strToBuf(proposal)));
  return Array.from(digest, b => b.toString(16).padStart(2, "0")).join("") ===
    "${digest}";
}`
}

export const rejectBallot = 'export function vote(proposal, proposerId) {\n  return false;\n}'

export const opensRecovered = (a: Action) =>
  a.name === 'transition_service_to_open' && !!(a.args as Record<string, unknown> | null)?.previous_service_identity
