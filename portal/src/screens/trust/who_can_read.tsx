import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import type { Network } from '../../api/portal'
import { readersQuery } from '../../api/readers'
import { EmptyState, Loading, Mark, Panel, ReadState } from '../../ui/ui'
import { ReadersAnswer } from '../../verify/who_can_read'

// A node reads its ledger for each answer, so the panel does not follow each event of the network.
const REFRESH = 60_000 // milliseconds
const RETRY = 5000 // after a node did not respond, as during an election

export function WhoCanRead({ n, up }: { n: Network; up: boolean }) {
  const q = useQuery({
    ...readersQuery(n.name),
    enabled: up,
    refetchInterval: ({ state }) => (state.error || !state.data?.keys.length ? RETRY : REFRESH),
  })
  return (
    <Panel title="Who can read this?">
      {!up && <EmptyState slim>This is unknown while the network cannot be asked.</EmptyState>}
      {up && q.isLoading && <Loading what="the recovery shares" />}
      {up && <ReadState q={q} />}
      {up && q.data && (
        <>
          <ReadersAnswer answer={q.data} />
          <p className="small muted">
            <Mark kind="reported" /> This browser has not checked the answer.{' '}
            <Link href="/docs/security/threat-model#who-can-read-this">Check it yourself</Link>.
          </p>
        </>
      )}
    </Panel>
  )
}
