// Invitations to a network: made here, and followed until the organisation is a member.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'wouter'
import { Problem, type Reply } from '../../api/http'
import * as people from '../../api/people'
import * as api from '../../api/portal'
import { queries } from '../../api/live'
import * as db from '../../crypto/db'
import type { Held } from '../../crypto/keys'
import type { PageProps } from '../../network/page'
import { addMember, readKeys } from '../../review'
import { CodeToRead } from '../../trust/check_code'
import { useDerived } from '../../ui/derived'
import { Button, Check, Dialog, Name, Notice, Panel, ProblemView, Table, plain, type Tone } from '../../ui/ui'
import { useBrowserKeys } from '../../network/members'
import { acceptedAt, type Accepted } from '../../api/people'
import { MemberChangeDialog } from '../../propose/member_change'
import { outcomeOf } from './proposed'
import { Namesakes } from './namesakes'
import { ProposeReplacement } from './propose_replacement'
import { useSignedInAs, useVote } from '../../network/voter'

const key = (n: api.Network) => ['network', n.name.toLowerCase(), 'invitations']

export const useInvitations = (n: api.Network) =>
  useQuery({ queryKey: key(n), queryFn: () => people.invitations(n), refetchInterval: 5000, retry: false })

// useProposed returns the members whom open proposals would add, by certificate.
function useProposed(n: api.Network, enabled: boolean): Record<string, string> | undefined {
  return useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'proposed members'],
    enabled,
    refetchInterval: 15e3,
    queryFn: async () => {
      const open = (await api.proposals(n.name)).filter(p => p.proposalState === 'Open')
      const found: Record<string, string> = {}
      for (const p of open) {
        const { body } = await api.node<{ actions?: { name: string; args?: { cert?: string } }[] }>(
          n.name,
          `gov/members/proposals/${p.proposalId}/actions`,
        )
        for (const a of body.actions ?? [])
          if (a.name === 'set_member' && a.args?.cert) found[a.args.cert.trim()] = p.proposalId
      }
      return found
    },
  }).data
}

// OwnCheckCode is that of keys in this browser, whatever the managed service says that it has received.
function OwnCheckCode({ pin, held, recovery }: { pin?: db.Pin; held: Held; recovery: boolean }) {
  const encryptionKey = recovery ? held.encryptionKey : undefined
  const { value } = useDerived(() => readKeys(held.certificate, encryptionKey), [held.certificate, encryptionKey])
  return (
    <>
      {value ? <CodeToRead keys={value.checkCode} pin={pin} /> : '…'}
      <p className="small">{encryptionKey ? 'With' : 'Without'} a recovery share.</p>
    </>
  )
}

// With pageFailed, the page already shows a failure, so Invitations adds no second one.
export function Invitations({
  n,
  trust,
  members,
  pageFailed,
}: PageProps & { members: api.Member[]; pageFailed: boolean }) {
  const q = useInvitations(n)
  const here = useBrowserKeys()
  const { mayVote } = useVote()
  const who = useSignedInAs()
  const accepted = (q.data ?? []).filter(i => i.state === 'Accepted')
  const waiting = accepted.filter(i => i.role === 'member' && !members.some(m => m.memberId === i.memberId))
  const proposed = useProposed(n, waiting.length > 0)
  const own = useDerived(async () => (await db.draft<Accepted>(acceptedAt(n.name))) ?? null, [n.name]).value
  const [adding, setAdding] = useState<people.Invitation>()
  const [withdrawing, setWithdrawing] = useState<people.Invitation>()
  const [done, setDone] = useState<{ text: string; openFor?: string }>() // with the invitation, while members vote
  const [error, setError] = useState<unknown>()
  if (q.error && !q.data && !pageFailed)
    return q.error instanceof Problem && q.error.status === 404 ? null : (
      <ProblemView error={q.error} retry={() => void q.refetch()} />
    )
  const proposalOf = (i: { certificate?: string }) => proposed?.[i.certificate?.trim() ?? '']
  const stateOf = (i: people.Invitation): [Tone, string] => {
    if (i.state === 'Open') return ['working', 'Link not used yet']
    if (i.state !== 'Accepted') return ['stopped', i.state === 'Expired' ? 'Link expired' : 'Withdrawn']
    if (i.role === 'reader') return ['healthy', 'Accepted']
    if (!waiting.includes(i)) return ['healthy', 'Member']
    if (!proposed) return ['unknown', 'Accepted']
    return proposalOf(i) ? ['working', 'Members vote'] : ['working', i.replaces ? 'Has a new key' : 'Wants to join']
  }
  // Ended invitations lose their row soon. So do those of members, who are in the list above.
  const rows = (q.data ?? []).filter(
    i =>
      i.state === 'Open' ||
      waiting.includes(i) ||
      (i.state === 'Accepted' && i.role === 'reader') ||
      i.state === 'Expired',
  )
  // What this browser has accepted counts, not the server's record of it.
  const mine = (own === undefined || trust.state === 'unknown' ? [] : here).flatMap(k => {
    const listed = waiting.find(i => i.memberId === k.memberId)
    const pending = own?.memberId === k.memberId && waiting.length > 0 && !members.some(m => m.memberId === k.memberId)
    const i = pending ? own : listed
    return i ? [{ k, name: i.name, recovery: i.recovery, replaces: i.replaces, certificate: k.certificate }] : []
  })
  // A member who still has the old key proposes the new one itself.
  const mayPropose = (i: people.Invitation) =>
    here.some(k => k.memberId === i.replaces) || !mine.some(m => m.k.memberId === i.memberId)
  const mayWithdraw = (i: people.Invitation) => !n.refused?.grant || (!n.refused.govern && i.createdBy === who)
  const dialog = adding && {
    n,
    invitation: adding,
    onClose: () => setAdding(undefined),
    onDone: (r: Reply<unknown>) => {
      const isOpen = (r.body as api.Proposal).proposalState === 'Open'
      setDone({ text: outcomeOf(r), openFor: isOpen ? adding.id : undefined })
      setAdding(undefined)
      void queries.invalidateQueries({ queryKey: ['network', n.name.toLowerCase()] })
    },
  }
  return (
    <>
      {done && (!done.openFor || waiting.some(i => i.id === done.openFor)) && (
        <Notice tone="healthy">{done.text}</Notice>
      )}
      {error !== undefined && <ProblemView error={error} />}
      {mine.map(i => (
        <Notice
          key={i.k.memberId}
          tone="info"
          actions={
            proposalOf(i) && (
              <Link className="button" href={`/networks/${n.name}/proposals/${proposalOf(i)}`}>
                See the proposal
              </Link>
            )
          }
        >
          {i.replaces ? (
            <p>
              <b>
                {proposalOf(i) ? 'The members vote on' : 'This browser has'} the new key of <Name>{i.name}</Name>.
              </b>{' '}
              Read all of this check code to each member who votes, on the phone for example.
            </p>
          ) : (
            <p>
              <b>
                {proposalOf(i)
                  ? `The members vote on adding ${plain(i.name)}.`
                  : `You have accepted the invitation as ${plain(i.name)}.`}
              </b>{' '}
              {proposalOf(i)
                ? 'If they accept, a key that you created for the invitation joins by itself. For another key, choose Join.'
                : 'Read all of this check code to the person who invited you, on the phone for example. They then propose to add you.'}
            </p>
          )}
          {(i.replaces || !proposalOf(i) || trust.pin?.how === 'first seen') && (
            <OwnCheckCode pin={trust.pin} held={i.k} recovery={!!i.recovery} />
          )}
        </Notice>
      ))}
      {rows.length > 0 && (
        <Panel flush title="Invitations">
          <Table
            label="Invitations"
            rows={rows}
            id={i => i.id}
            columns={[
              {
                kind: 'name',
                name: 'Organisation',
                value: i => plain(i.name),
                cell: i =>
                  i.invitedAs && (
                    <span className="small muted">
                      invited as <Name>{i.invitedAs}</Name>
                    </span>
                  ),
              },
              { kind: 'status', name: 'State', value: stateOf, width: 170 },
              {
                kind: 'text',
                name: 'Role',
                value: i => (i.replaces ? 'New key' : i.role === 'member' ? 'Member' : 'Reader'),
                width: 100,
                extra: true,
              },
              {
                kind: 'time',
                name: 'Link valid until',
                value: i => (i.state === 'Accepted' ? undefined : i.expiresAt),
                bare: true,
                none: 'used',
                extra: true,
              },
              {
                kind: 'actions',
                name: 'Actions',
                width: 292,
                cell: i => (
                  <span className="row">
                    {mayVote && waiting.includes(i) && mayPropose(i) && !proposalOf(i) && (
                      <Button kind="primary" onPress={() => setAdding(i)}>
                        {i.replaces ? 'Propose to replace' : 'Propose to add'}
                      </Button>
                    )}
                    {proposalOf(i) && (
                      <Link className="button" href={`/networks/${n.name}/proposals/${proposalOf(i)}`}>
                        {mayVote ? 'Vote' : 'See the votes'}
                      </Link>
                    )}
                    {mayWithdraw(i) && (
                      <Button kind="quiet" onPress={() => setWithdrawing(i)}>
                        Withdraw
                      </Button>
                    )}
                  </span>
                ),
              },
            ]}
          />
        </Panel>
      )}
      {dialog &&
        (adding.replaces ? <ProposeReplacement oldId={adding.replaces} {...dialog} /> : <AddInvited {...dialog} />)}
      <Dialog
        title={`Withdraw the invitation of ${plain(withdrawing?.name ?? '')}?`}
        open={!!withdrawing}
        onClose={() => setWithdrawing(undefined)}
      >
        <p className="prose">
          {withdrawing?.state === 'Accepted'
            ? 'They can no longer sign in with the key that accepted it. If they are a member already, only a vote removes them.'
            : 'The link stops working.'}
        </p>
        <div className="row end">
          <Button onPress={() => setWithdrawing(undefined)}>Cancel</Button>
          <Button
            danger
            kind="primary"
            onPress={() => {
              setError(undefined)
              void people
                .withdraw(n, withdrawing!.id)
                .catch(setError)
                .then(() => {
                  setWithdrawing(undefined)
                  void queries.invalidateQueries({ queryKey: key(n) })
                })
            }}
          >
            Withdraw invitation
          </Button>
        </div>
      </Dialog>
    </>
  )
}

// AddInvited proposes a member whose keys came through the managed service: somebody has to compare
// their check code first.
function AddInvited({
  n,
  invitation: i,
  onClose,
  onDone,
}: {
  n: api.Network
  invitation: people.Invitation
  onClose: () => void
  onDone: (r: Reply<unknown>) => void
}) {
  const [compared, setCompared] = useState(false)
  const name = plain(i.name)
  const { value: keys, error } = useDerived(
    () => readKeys(i.certificate ?? '', i.recovery ? i.encryptionKey : undefined),
    [i],
  )
  const title = `Propose to add ${name}`
  if (error !== undefined)
    return (
      <Dialog title={title} open onClose={onClose}>
        <Notice tone="failed">
          The keys of <Name>{name}</Name> are damaged. Withdraw the invitation.
        </Notice>
      </Dialog>
    )
  if (!keys) return null
  return (
    <MemberChangeDialog
      n={n}
      title={title}
      disabled={!compared}
      onClose={onClose}
      onDone={onDone}
      actions={[addMember(keys, i.name)]}
      confirm={
        <Check value={compared} onChange={setCompared}>
          The check code is the same, and I want <Name>{name}</Name> to hold{' '}
          <b>{keys.encryptionKey ? 'a' : 'no'} recovery share</b>
        </Check>
      }
    >
      <p className="prose">
        Call <Name>{name}</Name> to compare the check code. If it differs, withdraw the invitation. On the command line,{' '}
        <Name>{name}</Name> sees only the words for the keys.
      </p>
      {i.invitedAs && (
        <Notice tone="info">
          The link was for <Name>{i.invitedAs}</Name>. Whoever accepted it has chosen the name <Name>{i.name}</Name>.
        </Notice>
      )}
      <Namesakes network={n.name} names={[i.name]} />
      {i.recovery && !i.encryptionKey && (
        <Notice tone="attention">
          <Name>{name}</Name> has sent no encryption key, and would hold no recovery share.
        </Notice>
      )}
    </MemberChangeDialog>
  )
}
