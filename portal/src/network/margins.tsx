// How many lost keys a network survives. The managed service calculates it, by the same code as the CLI.
import { useQuery, type UseQueryResult } from '@tanstack/react-query'
import { useMemo, type ReactNode } from 'react'
import { concernsMargins, proposedMargins, type MarginsReport } from '../api/margins'
import type { Action } from '../intents'
import { Mark, Notice, plain } from '../ui/ui'

const NOW_LINE = 0
const UNTIL_LINE = 2
const SAFETIES = ['votes', 'shares', 'openers'] as const

// MarginsView shows a report. actions are the buttons of a remedy.
export function MarginsView({ q, actions }: { q: UseQueryResult<MarginsReport>; actions?: ReactNode }) {
  if (q.error)
    return <p className="muted">It is not known how many lost keys the network survives. {plain(q.error.message)}</p>
  if (!q.data?.lines.length) return null
  const { now, after, until, refusal, standing } = q.data
  // A change warns only of a danger that it makes worse. The page of the members has the standing ones.
  const warnings = q.data.warnings.filter(text => !standing?.includes(text))
  // A change has one consequence. The time until its new members have joined counts only if it is the weakest.
  const dips = after && until && SAFETIES.some(of => until[of] < Math.min(now[of], after[of]))
  const lines = q.data.lines.filter((_, i) => !(after && i === NOW_LINE) && !(until && !dips && i === UNTIL_LINE))
  return (
    <div className="stack" role="group" aria-label="Lost keys">
      <div className="tight">
        {lines.map((line, i) => (
          <p key={line} className="prose muted">
            {plain(line)} {i === 0 && <Mark kind="reported" />}
          </p>
        ))}
      </div>
      {refusal && (
        <Notice tone="failed">
          <b>This proposal would fail</b>
          <p>{plain(refusal)}</p>
        </Notice>
      )}
      {warnings.length > 0 && (
        <Notice tone="attention" actions={actions}>
          {warnings.map(text => (
            <p key={text}>{plain(text)}</p>
          ))}
        </Notice>
      )}
      {!warnings.length && actions && <div className="row">{actions}</div>}
    </div>
  )
}

// useMargins asks for the margins before and after actions, unless these change neither members nor threshold.
function useMargins(network: string, actions: Action[]) {
  const asked = concernsMargins(actions) ? actions : []
  return useQuery({
    queryKey: ['margins', network.toLowerCase(), JSON.stringify(asked)],
    queryFn: () => proposedMargins(network, asked),
    enabled: asked.length > 0,
    refetchInterval: 15e3,
    gcTime: 0,
    meta: { signed: true },
    retry: false,
  })
}

export const Margins = ({ network, actions }: { network: string; actions: Action[] }) => (
  <MarginsView q={useMargins(network, actions)} />
)

// ProposalMargins is Margins for the text of a proposal that this page has made.
export function ProposalMargins({ network, text }: { network: string; text?: string }) {
  const actions = useMemo((): Action[] => (text ? JSON.parse(text).actions : []), [text])
  return <Margins network={network} actions={actions} />
}
