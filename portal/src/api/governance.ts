// The history of a network's proposals, from its ledger.
import type * as schema from '../../generated/schema'
import { request, sessionHeader, Problem } from './http'

export type Decision = schema.DecisionsProposal
export type Step = schema.DecisionsEvent

// Fact is a change in words; '' is for nothing.
export type Fact = schema.PropdiffFact
export type DecisionPage = schema.ProposalPage

const at = (n: string) => `/portal/v1/networks/${encodeURIComponent(n)}/governance`

export const decisions = async (
  n: string,
  q: { before?: number; state?: string; text?: string; fold?: 'housekeeping' } = {},
) =>
  (
    await request<DecisionPage>(
      'GET',
      `${at(n)}?${new URLSearchParams(Object.entries(q).flatMap(([k, v]) => (v ? [[k, String(v)]] : [])))}`,
    )
  ).body

// decision returns the history of a proposal. A new one is often not in the ledger files yet, which the
// browser shall not log as an error.
export async function decision(n: string, id: string) {
  const r = await request<schema.ProposalHistory>('GET', `${at(n)}/${encodeURIComponent(id)}`, undefined, {
    'X-Synod-Absent': 'ok',
  })
  if (r.status === 204)
    throw new Problem(
      404,
      'NotInLedger',
      'The ledger files that the managed service has do not contain this proposal yet.',
    )
  return r.body
}

// knownNames returns the names of members and users by ID, also of former ones.
export const knownNames = async (n: string) => (await request<schema.KnownNames>('GET', `${at(n)}/names`)).body.names

export type Preview = schema.PreviewView

// previewOf returns what an open proposal would change now.
export const previewOf = async (n: string, id: string) =>
  (await request<Preview>('GET', `${at(n)}/${encodeURIComponent(id)}/preview`)).body

// previewDraft does the same for actions that nobody has proposed yet.
export const previewDraft = async (n: string, actions: unknown[]) =>
  (await request<Preview | Required<Pick<schema.DraftPreview, 'refused'>>>('POST', `${at(n)}/preview`, { actions }))
    .body

// exported returns the file with all proposals, or with one.
export async function exported(n: string, format: 'csv' | 'json', id = ''): Promise<Blob> {
  const r = await fetch(`${at(n)}/export?${new URLSearchParams({ format, proposal: id })}`, {
    credentials: 'same-origin',
    headers: sessionHeader(),
  })
  if (!r.ok) throw new Problem(r.status, 'NotExported', 'Cannot export the proposals. Try again.')
  return r.blob()
}
