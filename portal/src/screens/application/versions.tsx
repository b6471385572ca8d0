// The versions of an application that were in force, and the way back to one.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useLocation } from 'wouter'
import { bundleAt, versions, type Version } from '../../api/application'
import type { Network, Proposal } from '../../api/portal'
import { propose } from '../../intents'
import { EmptyState, Loading, Mark, Panel, ProblemView, Table, plain, type Tone } from '../../ui/ui'
import { useNames } from '../../network/names'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { LedgerGaps } from './tables'
import { VoterButton } from '../../network/voter'

export function Versions({ n }: { n: Network }) {
  const [, go] = useLocation()
  const names = useNames(n.name)
  const q = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'versions'],
    queryFn: () => versions(n.name),
    refetchInterval: s => (s.state.data?.reading ? 200 : 10_000),
    gcTime: 0, // an old list would mark the wrong version
  })
  const back = useMutation({
    mutationFn: async (v: Version) => ({ name: 'set_js_app', args: { bundle: await bundleAt(n.name, v.tx) } }),
  })
  const newest = q.data?.versions[0]
  const present = q.data?.reading || q.data?.stopped ? undefined : newest
  const stateOf = (v: Version): [Tone, string] => {
    if (!v.endpoints) return ['stopped', 'Removal']
    if (v === present) return ['healthy', 'In force']
    return v === newest ? ['unknown', 'Last known'] : ['stopped', 'Replaced']
  }
  const rollBack = (v: Version) => {
    if (!v.endpoints || v === present) return null
    if (v.digest === present?.digest) return <span className="muted">Same as version {present.number}</span>
    return <VoterButton onPress={() => back.mutate(v)}>Roll back to version {v.number}</VoterButton>
  }
  return (
    <>
      {q.data && <LedgerGaps reach={q.data} />}
      {back.error && <ProblemView error={back.error} />}
      <Panel
        flush
        title={
          <>
            Versions <Mark kind="reported" />
          </>
        }
        actions={<span className="small muted">Only what members have accepted</span>}
      >
        {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
        {q.isLoading && (
          <div className="inset">
            <Loading what="the ledger" />
          </div>
        )}
        {q.data && (
          <Table
            label="Versions"
            rows={q.data.versions}
            id={v => v.tx}
            href={v => (v.proposalId ? `/networks/${n.name}/proposals/${v.proposalId}` : undefined)}
            empty={<EmptyState slim>No version has been in force yet.</EmptyState>}
            columns={[
              { kind: 'name', name: 'Version', words: true, value: v => `Version ${v.number}`, width: 120 },
              { kind: 'status', name: 'State', value: stateOf },
              { kind: 'time', name: 'Deployed', value: v => v.at * 1000, none: 'unknown', bare: true },
              {
                kind: 'text',
                name: 'Proposed by',
                exact: true,
                value: v => plain(names[v.proposerId] || v.proposerId.slice(0, 8)),
                extra: true,
              },
              { kind: 'number', name: 'Endpoints', value: v => v.endpoints, extra: true },
              { kind: 'text', name: 'Transaction', value: v => v.tx, extra: true },
              { kind: 'actions', name: 'Actions', cell: rollBack, width: 230 },
            ]}
          />
        )}
      </Panel>
      {back.data && (
        <SignDialog
          network={n.name}
          title={`Roll back to version ${back.variables.number}`}
          reason={{ title: `Roll back to version ${back.variables.number}` }}
          open
          onClose={back.reset}
          make={() => toSign('proposal', propose(n.status.appUri, [back.data]))}
          onDone={r => go(`/networks/${n.name}/proposals/${(r.body as Proposal).proposalId}`)}
        >
          <p className="prose">
            This proposes the code that the managed service reports as that version. The data in the tables stays as it
            is.
          </p>
        </SignDialog>
      )}
    </>
  )
}
