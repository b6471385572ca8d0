// A member's approval of one recovery. With it, this browser votes, sends the share and signs the succession, each
// when its time has come. Until then, the pin keeps the lost service's key, so nothing else goes to the new one.
import * as api from '../api/portal'
import { text } from '../crypto/bytes'
import * as db from '../crypto/db'
import { canDecrypt, type Held } from '../crypto/keys'
import { firstCertificate } from '../crypto/pem'
import { refuseTwin, replaced } from '../crypto/pin'
import { fingerprintOf } from '../crypto/x509'
import { acceptBallot, reopen, submitShare, vote } from '../intents'
import { canonical } from '../network/votes'
import { splitReason } from '../reason'
import { digestOf } from '../review'
import { signFor, toSign } from '../signing/message'
import type { Withheld } from '../verify/verifier'
import { forgetAccepted, saveAccepted } from './accepted'
import type { Reviewed } from './change'
import { knownOf } from './known'
import { relayed } from './node'
import { afterReview, encrypt, reviewAndRemove, type Expected } from './share'
import { signSuccession } from './sign'
import { run, type Consent } from './tasks'

export interface Approval extends Reviewed {
  consent?: Consent
}

export type Approvals = Record<string, Approval> // by member ID

// An approval of 0.4.0 names no verdict, so it answers only its loss.
export const consentOf = (approved: Approval): Consent => approved.consent ?? { loss: approved.lost }

// settledBy returns the doubts that an approval has answered. A copy has an answer of its own.
async function settledBy(approved: Approval): Promise<string[] | null> {
  const { id, settles, doubts = [] } = approved
  const isAnswered = doubts.every(d => d.kind === 'copy') || (!!id && consentOf(approved).verdict === id)
  if (!isAnswered || approved.refusal) return null
  return settles ?? run('settles', doubts) // an approval of 0.5.0 has only its doubts
}

// Unanswered stops a share, because a refusal or a doubt has come up since the approval.
export class Unanswered extends Error {
  constructor(readonly verdict: Withheld['verdict']) {
    super('The share was not sent, because your approval does not cover this:')
  }
}

const at = (network: string) => `approvals ${network.toLowerCase()}`
const carryingOn = (network: string) => `carry on ${at(network)}`
const stored = async (network: string) => (await db.draft<Approvals>(at(network))) ?? {}

// approvalsOf returns those for the service with this key.
export const approvalsOf = async (network: string, service: string): Promise<Approvals> =>
  Object.fromEntries(Object.entries(await stored(network)).filter(([, a]) => a.recovery.service_key === service))

// setApproval keeps what a member has reviewed, with its consent. Without a review, it ends the approval.
export const setApproval = (network: string, memberId: string, reviewed?: Approval) =>
  navigator.locks.request(at(network), async () => {
    if (reviewed && !reviewed.proof) throw new Error('Nothing proves the new identity, so it cannot be approved.')
    const all = await stored(network)
    if (reviewed) all[memberId] = reviewed
    else delete all[memberId]
    await db.putDraft(at(network), all)
  })

// signNothingMore also takes back the member's answers, so that a later approval shows all doubts again.
export async function signNothingMore(network: string, memberId: string, service: string) {
  await setApproval(network, memberId)
  await navigator.locks.request(carryingOn(network), () => forgetAccepted(service, memberId))
}

// openings returns the open proposals that have exactly the wanted actions, each with the digest of its text.
async function openings(network: string, wanted: unknown) {
  const found: { id: string; digest: string; voters: string[] }[] = []
  for (const { proposalId: id, proposalState, ballotSubmitters } of await api.proposals(network)) {
    if (proposalState !== 'Open' || !/^[0-9a-f]{64}$/.test(id)) continue
    const { body } = await relayed(network)(`/gov/members/proposals/${id}/actions?api-version=${api.GOV}`)
    const proposal = text(body)
    if (canonical(JSON.parse(splitReason(proposal).rest)) === canonical(wanted))
      found.push({ id, digest: await digestOf(proposal), voters: ballotSubmitters ?? [] })
  }
  return found
}

const supported = new Set<string>() // "MEMBER PROPOSAL", for the openings that this page has voted for

// stopIfRejected ends an approval whose proposal the members have rejected. It would otherwise be proposed again at once.
async function stopIfRejected(network: string, memberId: string) {
  const rejected = (await api.proposals(network)).find(p => p.proposalState === 'Rejected')
  if (!rejected || !supported.delete(`${memberId} ${rejected.proposalId}`)) return
  await setApproval(network, memberId)
  throw new Error('The members have rejected the opening of the service. Ask them why, before you approve it again.')
}

// voteToOpen votes for each equal proposal. A node of 0.6.0 records several if members propose at the same moment.
async function voteToOpen(next: db.Pin, key: Held, approved: Approval) {
  const { network } = next
  const { body } = await api.node<{ previous_service_identity: string }>(network, 'node/service/previous_identity')
  const previous = firstCertificate(body.previous_service_identity)
  if ((await fingerprintOf(previous)) !== approved.recovery.previous.service_key)
    throw new Error('The node now names another lost service than the one that you have approved.')
  const intent = reopen(undefined, previous, next.certificate)
  let open = await openings(network, intent.body)
  if (!open.length) {
    await stopIfRejected(network, key.memberId)
    await signFor(next, key, toSign('proposal', intent))
    open = await openings(network, intent.body)
  }
  for (const { id, digest, voters } of open) {
    supported.add(`${key.memberId} ${id}`)
    if (voters.includes(key.memberId)) continue
    const r = await signFor(next, key, toSign('ballot', vote(undefined, id, key.memberId, acceptBallot(digest)), id))
    if ((r.body as api.Proposal).proposalState === 'Accepted') return
  }
}

async function expectedBy(next: db.Pin, approved: Approval): Promise<Expected> {
  const known = { ...(await knownOf(next)), key: approved.pinned }
  return { policy: approved.policy, known, consent: consentOf(approved) }
}

async function sendShare(next: db.Pin, key: Held, approved: Approval) {
  const { share } = await encrypt(next.network, key, await expectedBy(next, approved), next)
  if ('verdict' in share) throw new Unanswered(share.verdict)
  if (share.checked.digest !== approved.recovery.digest)
    throw new Error('The share was not sent: the node now shows another recovery than the one that you have approved.')
  await saveAccepted(next.key, key.memberId, share.accepted)
  await signFor(next, key, toSign('recovery_share', submitShare(undefined, key.memberId, share.sealed)))
}

async function succeed(next: db.Pin, key: Held, approved: Approval) {
  const policy = approved.recovery.hardware ? approved.policy : undefined
  const said = afterReview(approved.pinned, policy, consentOf(approved))
  await signSuccession(next.network, next.key, key, said, next)
}

// takeStep does what is due now. The status is only reported, but each step is safe at any time.
async function takeStep(network: string, key: Held, approved: Approval) {
  const service = approved.recovery.service_key
  const pin = await db.pin(network)
  if (!pin || ![approved.pinned, service].includes(pin.key)) return setApproval(network, key.memberId)
  const next = pin.key === service ? pin : await replaced(pin, service, approved.certificate)
  await refuseTwin(next)
  await saveAccepted(service, key.memberId, await settledBy(approved))
  if (approved.again?.users) await reviewAndRemove(next, key, await expectedBy(next, approved))
  const { body: progress } = await api.node(network, 'node/recovery', 'primary')
  switch (await run('nextStep', { progress, member: key.memberId })) {
    case 'vote':
      return voteToOpen(next, key, approved)
    case 'share':
      if (canDecrypt(key)) await sendShare(next, key, approved)
      return
    case 'sign':
      await succeed(next, key, approved)
      if (next !== pin) await db.changePin(pin, () => ({ ...next, approved: true }))
      return setApproval(network, key.memberId)
  }
}

// carryOn takes the next step for each approval of the service with this key. It returns the failures by member ID.
export const carryOn = (network: string, service: string) =>
  navigator.locks.request(carryingOn(network), async () => {
    const failures: Record<string, unknown> = {}
    for (const key of await db.keys()) {
      const approved = (await approvalsOf(network, service))[key.memberId]
      if (!approved) continue
      await takeStep(network, key, approved).catch(e => {
        failures[key.memberId] = e
      })
    }
    return failures
  })
