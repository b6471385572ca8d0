// The proposal that a ballot or a withdrawal is about. The message names only its ID, and the managed
// service could show the text of another proposal under that ID.
import { GOV } from '../api/portal'
import { text as decode, utf8 } from '../crypto/bytes'
import { readBallot, readProposal, type Message } from '../review'
import type { Action } from '../intents'
import { useDerived } from '../ui/derived'

export interface Subject {
  actions: Action[]
  confirmed?: boolean // by a node: the ID is that of the text; undefined if none was asked
  cause?: string // why no node responded, according to the managed service
}

// fromNode reads from a node of the pinned service, through TLS that ends in this browser.
export async function fromNode(network: string, target: string): Promise<string> {
  const { call } = await import('../call/call')
  const a = await call({ name: network, status: {} }, { method: 'GET', target, headers: [], body: utf8('') })
  if (a.status !== 200 || a.cut) throw new Error(a.cut ? 'The text is too long.' : `Status ${a.status}.`)
  return decode(a.body)
}

// checkSubject throws if the message is about another proposal than text. only is the digest in a ballot
// that accepts no other text: such a ballot needs no node.
export async function checkSubject(text: string, only: string | undefined, ask: () => Promise<string>) {
  const { actions, digest } = await readProposal(text)
  const subject: Subject = { actions: actions.map(a => a.action) }
  const same = only
    ? only === digest
    : await ask().then(
        own => {
          subject.confirmed = true
          return own === text
        },
        e => {
          subject.confirmed = false
          subject.cause = e instanceof Error ? e.message : String(e)
          return true
        },
      )
  if (!same)
    throw new Error(
      'Nothing can be signed: the managed service has shown you another text than the proposal has. Tell the other members.',
    )
  return subject
}

export function useSubject(network: string, m: Message | undefined, text = '') {
  const id = m?.proposalId
  const ballot = m?.kind === 'ballot' ? readBallot(m.text) : undefined
  const only: string | undefined = m?.kind === 'comment' ? JSON.parse(m.text).proposal_sha256 : ballot?.only
  const ask = () => fromNode(network, `/gov/members/proposals/${encodeURIComponent(id!)}/actions?api-version=${GOV}`)
  const subject = useDerived(async () => (id ? checkSubject(text, only, ask) : undefined), [network, id, only, text])
  // Without a node, as before the service is open, members can still stop a proposal: at worst, they stop
  // another one. A vote in favour could pass any proposal.
  const refused = subject.value?.confirmed === false && m?.kind === 'ballot' && ballot?.vote !== 'against'
  return { ...subject, refused, settled: !id || (!!subject.value && !refused) }
}
