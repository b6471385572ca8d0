// The course of one proposal: who proposed it, each vote, the outcome. Signatures are verified here.
import { Link } from 'wouter'
import type { Step } from '../../api/governance'
import { GOV, type Proposal } from '../../api/portal'
import { hex, sha256, text, unbase64 } from '../../crypto/bytes'
import * as cose from '../../crypto/cose'
import { memberID, parsePEMCertificate } from '../../crypto/x509'
import { opensRecovered, type Action } from '../../intents'
import { readBallot } from '../../review'
import { Quoted } from '../../signing/reason'
import { fromNode } from '../../signing/subject'
import { useDerived } from '../../ui/derived'
import { DateTime, Glyph, Icon, Identifier, Mark, plain, shorten, type Tone } from '../../ui/ui'

export interface Checked {
  ok: boolean
  why: string
  payload?: string
  createdAt?: number
  service?: string
  keeper?: boolean
}

const kinds = { proposed: 'proposal', voted: 'ballot', ended: 'withdrawal' }

function onlyOpens(proposal: string): boolean {
  const { actions } = JSON.parse(proposal) as { actions: Action[] }
  return actions.length === 1 && actions.every(opensRecovered)
}

// checkStep verifies that the member signed this step of this proposal. It cannot know whether the
// member was one at that time. digest is that of the text on the page.
export async function checkStep(s: Step, proposal: string, digest?: string): Promise<Checked> {
  if (!s.message || !s.certificate) return { ok: false, why: 'the signed message is not in the ledger' }
  try {
    const certificate = parsePEMCertificate(s.certificate)
    const m = await cose.verifyMemberOrKeeper(unbase64(s.message), certificate)
    if (m.memberId !== s.memberId || (await memberID(certificate.der)) !== s.memberId)
      return { ok: false, why: 'somebody else signed the message' }
    if (m.kind !== kinds[s.what] || (s.what !== 'proposed' && m.proposalId !== proposal))
      return { ok: false, why: 'the signed message is about something else' }
    if (s.what === 'proposed' && digest && hex(await sha256(m.payload)) !== digest)
      return { ok: false, why: 'the signed message has another text' }
    const keeper = !!m.delegation
    // A stolen keeper must not make any other text look like its member's.
    if (keeper && (s.what === 'ended' || (s.what === 'proposed' && !onlyOpens(text(m.payload)))))
      return { ok: false, why: 'a keeper signed it, which may only open a recovered service' }
    const name = s.member ? `${plain(s.member)}, as the managed service calls ` : ''
    const why = `signed by the ${keeper ? 'keeper' : 'key'} of ${name}member ${shorten(s.memberId)}`
    return { ok: true, why, payload: text(m.payload), createdAt: m.createdAt, service: m.service, keeper }
  } catch (e) {
    return { ok: false, why: e instanceof Error ? e.message : String(e) }
  }
}

// isRecorded asks a node of the pinned service whether it has this proposal from this member.
export async function isRecorded(network: string, id: string, member: string, signed?: string): Promise<boolean> {
  const read = (part: string) =>
    fromNode(network, `/gov/members/proposals/${encodeURIComponent(id)}${part}?api-version=${GOV}`)
  const { proposerId } = JSON.parse(await read('')) as Proposal
  return proposerId === member && (await read('/actions')) === signed
}

interface Expected {
  proposer?: string
  service?: string
  text: string | null
  recorded?: (member: string, signed?: string) => Promise<boolean>
}

// checkText compares the text that is shown with the one that the proposer signed. With service, the
// message must not be for another one. A proposal from before a recovery names an earlier key, which a new
// member's browser has never seen. So recorded can confirm it.
export async function checkText(
  first: Step | undefined,
  id: string,
  { proposer, service, text, recorded }: Expected,
): Promise<Checked> {
  if (!first) return { ok: false, why: 'the ledger files that are here do not contain the signed message yet' }
  const c = await checkStep(first, id)
  if (!c.ok) return c
  if (proposer && first.memberId !== proposer) return { ok: false, why: 'another member signed it' }
  if (service && c.service && c.service !== service) {
    const confirmed = await recorded?.(first.memberId!, c.payload).catch(() => undefined)
    if (confirmed === false) return { ok: false, why: 'it was signed for another service' }
    if (!confirmed)
      return { ok: false, why: 'it was signed before a recovery or for another service, and no node says which' }
  }
  if (text !== null && c.payload !== text) return { ok: false, why: 'the proposer signed a different text' }
  const by = c.keeper ? 'a keeper signed this text, for' : 'the proposer signed this text, with'
  const why = `${by} the key ${shorten(first.memberId!)}. Whose key that is, and the ID of the proposal, are only reported`
  return { ...c, why }
}

// voteOf returns what a signed ballot does with the text that has this digest; undefined if only its script knows.
export function voteOf(c: Checked | undefined, digest?: string): 'for' | 'against' | undefined {
  const ballot = readBallot(c?.payload ?? '')
  if (!ballot?.only) return ballot?.vote
  return digest === undefined ? undefined : ballot.only === digest ? 'for' : 'against'
}

const outcomes: Record<string, [Tone, string]> = {
  Accepted: ['healthy', 'Accepted and carried out'],
  Rejected: ['stopped', 'Rejected'],
  Withdrawn: ['stopped', 'Withdrawn'],
  Dropped: ['stopped', 'Dropped'],
  Failed: ['failed', 'Failed, nothing was changed'],
}

function words(s: Step, vote: Step['vote'], keeper?: boolean): [Tone, string] {
  const member = s.member || shorten(s.memberId ?? '')
  const who = keeper ? `The keeper of ${member}` : member
  if (s.what === 'proposed') return ['working', `${who} proposed it`]
  if (s.what === 'ended') {
    const [tone, what] = outcomes[s.state ?? ''] ?? ['unknown', s.state ?? '']
    return [tone, s.state === 'Withdrawn' ? `${who} withdrew it` : what]
  }
  if (vote === 'for') return ['healthy', `${who} voted for it`]
  if (vote === 'against') return ['failed', `${who} voted against it`]
  if (vote === 'failed') return ['unknown', `${who} voted, but the ballot failed and did not count`]
  return ['unknown', `${who} voted. The result counts at the end`]
}

export function Timeline({
  network,
  id,
  steps,
  digest,
  doubt,
  hasLedger,
}: {
  network: string
  id: string
  steps: Step[]
  digest?: string
  doubt?: Checked // the steps could be those of another proposal
  hasLedger: boolean
}) {
  const checks = useDerived(() => Promise.all(steps.map(s => checkStep(s, id, digest))), [steps, id, digest]).value
  return (
    <ol className="steps" aria-label="Timeline">
      {steps.map((s, i) => {
        const c = checks?.[i]
        const ballot = s.what === 'voted' ? readBallot(c?.payload ?? '') : undefined
        const vote = s.what === 'voted' ? voteOf(c, digest) : undefined
        const [tone, what] = words(s, vote ?? s.vote, c?.keeper ?? s.keeper)
        const signed = s.what !== 'ended' || s.state === 'Withdrawn'
        return (
          <li key={`${s.transactionId} ${s.what} ${s.memberId}`}>
            {s.what === 'proposed' ? <Icon name="proposals" /> : <Glyph tone={tone} />}
            <div className="body tight">
              <span>
                <b>{plain(what)}</b>{' '}
                {signed ? (
                  c && <Mark kind={c.ok && !doubt ? 'verified' : 'reported'} text={(doubt ?? c).why} />
                ) : (
                  <Mark kind="reported" text="the service counts the votes by its constitution" />
                )}{' '}
                {c?.ok && s.vote && !vote && <Mark kind="reported" text="the result of the script" />}
              </span>
              {vote && s.vote && s.vote !== vote && (
                <span className="s-attention">The managed service reports another result: {plain(s.vote)}.</span>
              )}
              {ballot?.comment && <Quoted description={ballot.comment} />}
              {s.cause && (
                <span>
                  Because <Link href={`/networks/${network}/proposals/${s.cause}`}>another proposal</Link> was accepted.
                </span>
              )}
              <span className="small muted">
                <DateTime at={(c?.createdAt ?? s.at) * 1000 || undefined} none="Time unknown" />
                {' · '}
                {hasLedger ? (
                  <Link href={`/networks/${network}/ledger/${s.transactionId}`}>Transaction {s.transactionId}</Link>
                ) : (
                  `Transaction ${s.transactionId}`
                )}
              </span>
              {ballot && (
                <details>
                  <summary>Ballot</summary>
                  <pre>{plain(ballot.script)}</pre>
                </details>
              )}
            </div>
            {s.memberId ? <Identifier value={s.memberId} label="the member ID" /> : <span />}
          </li>
        )
      })}
    </ol>
  )
}
