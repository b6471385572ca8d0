// Existing proposals and votes. Members see the same pages, so without this check each would
// submit the same proposal again, and each proposal would have one vote.
import * as api from '../api/portal'
import { hex, sha256, utf8 } from '../crypto/bytes'

// canonical writes a proposal so that those of the same actions are the same text, as the
// command line compares them: order and ends of lines do not count, except in a constitution's code.
export const canonical = (v: unknown) =>
  JSON.stringify(v, (key, x: unknown) =>
    typeof x === 'string' && key !== 'constitution'
      ? x.replace(/[\r\n]/g, '')
      : x && typeof x === 'object' && !Array.isArray(x)
        ? Object.fromEntries(Object.entries(x).sort(([a], [b]) => (a < b ? -1 : 1)))
        : x,
  )

// Members can want the same for different reasons.
const digest = async (v: unknown) => hex(await sha256(utf8(canonical({ ...(v as object), reason: undefined }))))
const digests = new Map<string, string>() // of proposals' texts, which never change

// findDuplicate finds the open proposal of the same actions: of several the one with most votes,
// so that all members are led to one.
export async function findDuplicate(network: string, wanted: unknown): Promise<api.Proposal | undefined> {
  const open = (await api.proposals(network)).filter(p => p.proposalState === 'Open')
  const want = await digest(wanted)
  for (const p of open.sort((a, b) => b.ballotCount - a.ballotCount || (a.proposalId < b.proposalId ? -1 : 1))) {
    let has = digests.get(p.proposalId)
    if (!has) {
      has = await digest((await api.node(network, `gov/members/proposals/${p.proposalId}/actions`)).body)
      digests.set(p.proposalId, has)
    }
    if (has === want) return p
  }
  return undefined
}

// ballotsOf are the ballots on a proposal, by member.
export async function ballotsOf(
  network: string,
  { proposalId: proposal, ballotSubmitters }: api.Proposal,
  members: api.Member[],
): Promise<Record<string, string>> {
  const out: Record<string, string> = {}
  await Promise.all(
    members.map(async m => {
      if (!ballotSubmitters?.includes(m.memberId)) return
      const ballot = await api
        .nodeOrNone<string>(network, `gov/members/proposals/${proposal}/ballots/${m.memberId}`)
        .catch(() => undefined)
      if (ballot !== undefined) out[m.memberId] = String(ballot)
    }),
  )
  return out
}
