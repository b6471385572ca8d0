import { useInfiniteQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation, useSearch } from 'wouter'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import { ShowHousekeeping, isRoutineRequest, shortAction } from '../../network/housekeeping'
import {
  Button,
  EmptyState,
  Loading,
  ProblemView,
  Search,
  Table,
  Title,
  download,
  plain,
  spaced,
  type Tone,
} from '../../ui/ui'

const words: Record<string, string> = {
  write: 'Create or change network',
  delete: 'Delete network',
  backup: 'Back up',
  restore: 'Restore',
  rehearse: 'Rehearse a restore',
  upgrade: 'Upgrade',
  renew: 'Renew certificates',
  recover: 'Recover',
  cancel: 'Cancel an operation',
  'nodes/replace': 'Replace a node',
  'govern/proposals/create': 'Submit a proposal',
  'govern/proposals/withdraw': 'Withdraw a proposal',
  'govern/ballots/submit': 'Vote',
  'govern/notes/submit': 'Comment on a proposal, or on its source',
  'govern/successions/submit': 'Sign a recovery or a list of members',
  'govern/stateDigests/update': 'Prepare to join',
  'govern/stateDigests/ack': 'Join as a member',
  'govern/recoveryShares/submit': 'Submit a recovery share',
  'govern/messages/send': 'Send a signed message',
  'invitations/write': 'Invite an organisation',
  'invitations/accept': 'Accept an invitation',
  'invitations/delete': 'Withdraw an invitation',
  'roleAssignments/write': 'Give a role',
  'roleAssignments/delete': 'Remove a role',
  'accessTokens/write': 'Create an access token',
  'accessTokens/delete': 'Revoke an access token',
  'sessions/delete': 'End a session',
  'alerts/channels/write': 'Add a receiver',
  'alerts/channels/delete': 'Remove a receiver',
  read: 'Read a network',
  'audit/read': 'Read the activity',
  'subscriptions/read': 'List subscriptions',
  register: 'Register the provider',
  'resourceGroups/write': 'Create or change resource group',
  'resourceGroups/delete': 'Delete resource group',
  checkNameAvailability: 'Check a name',
}

// actionWords names an action of the API, such as Microsoft.ConfidentialLedger/managedCCFs/write.
function actionWords(action: string): string {
  const short = shortAction(action)
  return Object.hasOwn(words, short) ? words[short]! : plain(short)
}

// targetOf names what an action was on; a subscription has no name.
function targetOf(e: api.Audit): string {
  const last = plain(e.target.split('/').pop() ?? '')
  return !last || /^[0-9a-f-]{36}$/.test(last) ? 'the managed service' : last
}

const detailsOf = (e: api.Audit) => plain(/^accepted: (.*)/.exec(e.result)?.[1]?.replace(/\S+:\S+/, nameOf) ?? '')

// resultOf reads a status such as "403 AuthorizationFailed".
function resultOf(e: api.Audit): [Tone, string] {
  const text = plain(spaced(e.result.replace(/^accepted: .*/, 'accepted').replace(/^[45]\d\d /, '')))
  if (e.result === '403 AuthorizationFailed') return ['failed', 'Not allowed']
  if (/^2\d\d$/.test(text)) return ['healthy', 'Done']
  return [/^[45]/.test(e.result) ? 'failed' : 'healthy', text.charAt(0).toUpperCase() + text.slice(1)]
}

export function Activity() {
  const [, go] = useLocation()
  const filter = new URLSearchParams(useSearch()).get('q') ?? ''
  const q = useInfiniteQuery({
    queryKey: ['activity'],
    initialPageParam: 0,
    queryFn: ({ pageParam }) => api.activity(pageParam, ''),
    getNextPageParam: last => (last.length && last.at(-1)!.seq > 1 ? last.at(-1)!.seq : undefined),
  })
  const all = q.data?.pages.flat() ?? []
  const [housekeeping, setHousekeeping] = useState(false)
  const found = all.filter(e =>
    `${e.principal} ${e.action} ${actionWords(e.action)} ${e.target} ${e.result} ${e.requestId}`
      .toLowerCase()
      .includes(filter.toLowerCase()),
  )
  const shown = filter || housekeeping ? found : found.filter(e => !isRoutineRequest(e))
  return (
    <>
      <Title
        actions={
          <Button
            disabled={!all.length}
            onPress={() => download('activity.json', JSON.stringify(found, null, 2), 'application/json')}
          >
            Export
          </Button>
        }
        lead="Requests to the managed service, with their results. Each entry contains the hash of the previous entry."
      >
        Activity
      </Title>
      {q.isLoading && <Loading what="the audit log" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && (
        <>
          <Search
            label="Filter by user, action, resource, result or request"
            value={filter}
            onChange={v => go(`/activity${v ? `?q=${encodeURIComponent(v)}` : ''}`, { replace: true })}
          />
          {!filter && (
            <ShowHousekeeping
              rows={all.filter(isRoutineRequest).length}
              value={housekeeping}
              onChange={setHousekeeping}
            />
          )}
          <section className="panel flush" aria-label="Audit log">
            <Table
              label="Audit log"
              rows={shown}
              id={e => String(e.seq)}
              empty={
                all.length ? (
                  <EmptyState slim action={filter && <Button onPress={() => go('/activity')}>Clear filter</Button>}>
                    {filter ? 'No matching entries.' : 'These entries are all housekeeping.'}
                  </EmptyState>
                ) : (
                  <EmptyState title="No entries">
                    What people change through the managed service is listed here.
                  </EmptyState>
                )
              }
              columns={[
                { kind: 'time', name: 'Time', value: e => e.at, bare: true },
                {
                  kind: 'text',
                  name: 'Action',
                  width: 220,
                  cell: e => (
                    <div title={e.action}>
                      {actionWords(e.action)}
                      <div className="small muted">{detailsOf(e)}</div>
                    </div>
                  ),
                  value: e => actionWords(e.action),
                },
                {
                  kind: 'text',
                  name: 'Resource',
                  cell: e => (
                    <span className="clip" title={e.target}>
                      {targetOf(e)}
                    </span>
                  ),
                  value: targetOf,
                },
                {
                  kind: 'text',
                  name: 'User',
                  exact: true,
                  value: e => e.principal,
                  cell: e => <span title={e.principal}>{plain(nameOf(e.principal))}</span>,
                },
                { kind: 'status', name: 'Result', value: resultOf, width: 190 },
                { kind: 'identifier', name: 'Request', value: e => e.requestId, folded: true },
              ]}
            />
          </section>
          {q.hasNextPage && (
            <div className="row">
              <Button disabled={q.isFetchingNextPage} onPress={() => void q.fetchNextPage()}>
                Older entries
              </Button>
            </div>
          )}
        </>
      )}
    </>
  )
}
