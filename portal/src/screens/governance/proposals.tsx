import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query'
import { Suspense, useState } from 'react'
import { useLocation, useSearch } from 'wouter'
import { decisions, exported, type Decision } from '../../api/governance'
import { lazyPage } from '../../app/lazy'
import * as commands from '../../commands'
import {
  Button,
  Cli,
  EmptyState,
  Loading,
  Mark,
  Notice,
  Panel,
  ProblemView,
  Search,
  Segments,
  Table,
  Title,
  count,
  download,
  number,
  plain,
  shorten,
  type Tone,
} from '../../ui/ui'
import { ShowHousekeeping } from '../../network/housekeeping'
import { Crumb, type PageProps } from '../../network/page'
import { CreateLink } from '../../network/rights'
import { ready } from '../../network/state'
import { tallyLines, useVotes, type Tally } from '../../network/tally'
import { NotifyMe } from '../monitor/subscriptions'
import { ForVoters, NoVote } from '../../network/voter'

export const tones: Record<string, Tone> = {
  Open: 'attention',
  Accepted: 'healthy',
  Rejected: 'stopped',
  Failed: 'failed',
  Withdrawn: 'stopped',
  Dropped: 'stopped',
}

const UpgradeOffer = lazyPage(() => import('./rules_upgrade'), 'UpgradeOffer')

// votesOf names the voters. Without a tally, it gives the numbers that are known.
function votesOf(p: Decision, open?: Tally): string[] {
  const tally = p.state === 'Open' ? open : p.tally
  if (tally) return tallyLines(tally)
  if (!p.ballots) return [p.state === 'Accepted' ? 'none needed' : 'none']
  return [p.for < 0 ? count(p.ballots, 'ballot') : `${p.for} for, ${p.against} against`]
}

const filters = ['', 'Voted', 'Open', 'Accepted', 'Rejected'] as const
const filterNames: Record<string, string> = { '': 'All', Voted: 'With votes' }
const REFRESHED = 3 // pages that are read again every few seconds

export function Proposals(page: PageProps) {
  const { n } = page
  const [, go] = useLocation()
  const query = new URLSearchParams(useSearch())
  const text = query.get('q') ?? ''
  const state = filters.find(f => f === query.get('state')) ?? ''
  const to = (q: string, s: string) => {
    const found = new URLSearchParams([...(q ? [['q', q]] : []), ...(s ? [['state', s]] : [])]).toString()
    go(`/networks/${n.name}/proposals${found && `?${found}`}`, { replace: true })
  }
  const [housekeeping, setHousekeeping] = useState(false)
  const fold = housekeeping || text ? undefined : 'housekeeping'
  const q = useInfiniteQuery({
    queryKey: ['network', n.name.toLowerCase(), 'proposals', 'all', state, text, fold],
    initialPageParam: 0,
    queryFn: ({ pageParam }) => decisions(n.name, { before: pageParam, state, text, fold }),
    getNextPageParam: last => last.next || undefined,
    refetchInterval: r => ((r.state.data?.pages.length ?? 0) > REFRESHED ? false : 3000),
    placeholderData: keepPreviousData,
  })
  const first = q.data?.pages[0]
  const all = q.data?.pages.flatMap(p => p.proposals) ?? []
  const open = all.filter(p => p.state === 'Open').map(p => [p.id, p.ballots])
  const votes = useVotes(n.name, open, open.length > 0 && ready(n) > 0)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        actions={
          <>
            <NotifyMe n={n} />
            <Export network={n.name} disabled={!first?.total} />
            <ForVoters>
              <CreateLink href={`/networks/${n.name}/proposals/new`}>New proposal</CreateLink>
            </ForVoters>
          </>
        }
      >
        Proposals
      </Title>
      <NoVote />
      <Suspense>{query.has('rules') && <UpgradeOffer {...page} />}</Suspense>
      {q.isLoading && <Loading what="the proposals" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {first && first.from > 1 && (
        <Notice tone="attention">
          Proposals before ledger entry {number(first.from)} are missing: the nodes still fetch the earlier ledger
          files.
        </Notice>
      )}
      {first?.behind && (
        <Notice tone="info">
          The newest entries of the ledger are not here yet. The managed service is reading them, or no node can send
          them now.
        </Notice>
      )}
      {first && (
        <Panel
          flush
          title={
            <>
              {count(first.total, 'proposal')}{' '}
              <Mark kind="reported" text="from the ledger files of the nodes. Each proposal shows what was verified" />
            </>
          }
          actions={
            <>
              {!text && (
                <ShowHousekeeping rows={first.housekeeping ?? 0} value={housekeeping} onChange={setHousekeeping} />
              )}
              <Search label="Search titles and members" value={text} onChange={v => to(v, state)} />
              <Segments
                label="State"
                value={state}
                onChange={v => to(text, v)}
                options={filters.map(f => ({ value: f, name: filterNames[f] ?? f }))}
              />
            </>
          }
        >
          <Table
            label="Proposals"
            rows={all}
            id={p => p.id}
            href={p => `/networks/${n.name}/proposals/${p.id}`}
            empty={
              first.housekeeping ? (
                <EmptyState slim>Only housekeeping.</EmptyState>
              ) : text || state ? (
                <EmptyState slim action={<Button onPress={() => to('', '')}>Clear filter</Button>}>
                  No proposal matches.
                </EmptyState>
              ) : (
                <EmptyState icon="proposals" title="No proposals yet">
                  Members change the network by proposals and votes. All of them stay here, with every vote.
                </EmptyState>
              )
            }
            columns={[
              {
                kind: 'name',
                name: 'Proposal',
                words: true,
                value: p => p.title,
                cell: p => p.reasonTitle && <q className="reason-title">{plain(p.reasonTitle)}</q>,
              },
              { kind: 'status', name: 'State', value: p => [tones[p.state] ?? 'unknown', p.state], width: 136 },
              {
                kind: 'text',
                name: 'Votes',
                cell: p => (
                  <div>
                    {votesOf(p, votes?.open[p.id]).map(line => (
                      <div key={line}>{plain(line)}</div>
                    ))}
                  </div>
                ),
                width: 190,
              },
              {
                kind: 'text',
                name: 'Proposed by',
                exact: true,
                value: p => p.proposer || shorten(p.proposerId),
                width: 196,
              },
              {
                kind: 'time',
                name: 'Proposed',
                value: p => p.at * 1000 || undefined,
                bare: true,
                none: '–',
                extra: true,
              },
            ]}
          />
          {q.hasNextPage && (
            <div className="inset">
              <Button disabled={q.isFetchingNextPage} onPress={() => void q.fetchNextPage()}>
                Show earlier proposals
              </Button>
            </div>
          )}
        </Panel>
      )}
      <details className="how">
        <summary>What this page cannot know</summary>
        <div className="stack">
          <p className="prose">
            The managed service can hide a proposal from this page. Compare the list with another member, watch the
            proposals from your own machine, or verify a copy of the whole ledger:
          </p>
          <Cli line={commands.watchProposals(n.status.appUri)} />
          <Cli line={commands.verifyGovernance()} />
        </div>
      </details>
    </>
  )
}

// Export saves the history as a file.
export function Export({ network, id, disabled }: { network: string; id?: string; disabled?: boolean }) {
  const [error, setError] = useState<unknown>()
  const save = async (format: 'csv' | 'json') => {
    setError(undefined)
    try {
      const name = `${network}-${id ? `proposal-${id.slice(0, 8)}` : 'proposals'}.${format}`
      download(name, await exported(network, format, id))
    } catch (e) {
      setError(e)
    }
  }
  return (
    <>
      <Button disabled={disabled} onPress={() => void save('csv')}>
        Export CSV
      </Button>
      <Button disabled={disabled} onPress={() => void save('json')}>
        Export JSON
      </Button>
      {error !== undefined && <ProblemView error={error} />}
    </>
  )
}
