import { useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import type * as api from '../../api/portal'
import { certificateEnd } from '../../crypto/x509'
import {
  Button,
  Dialog,
  EmptyState,
  Loading,
  Mark,
  Name,
  Notice,
  Panel,
  ProblemView,
  Table,
  Title,
  plain,
} from '../../ui/ui'
import { ActionDialog } from '../../propose/dialog'
import { MemberChangeDialog } from '../../propose/member_change'
import { Crumb, type PageProps } from '../../network/page'
import { memberName, useMembers } from '../../network/members'
import { isOperator, isVoter } from '../../operator'
import { useVotes } from '../../network/tally'
import { charterOf, saveCharter } from '../../trust/charter'
import { useDerived } from '../../ui/derived'
import { HideOperator } from './hide_operator'
import { outcomeOf } from './proposed'
import { TakeShares } from './take_shares'
import { PresentMargins } from './threshold'
import { ImportKey } from '../../signing/make_key'
import { Invitations } from './invitations'
import { InviteDialog } from './invite_dialog'
import { JoinDialog } from './join'
import { useReplaceKey } from './replace_key'
import { NoVote, VoterButton, useSignedInAs, useVote } from '../../network/voter'

const recoveryRoles: Record<string, string> = {
  Participant: 'Holds a share',
  Owner: 'Owns the key',
  NonParticipant: 'No share',
}

function recoveryOf(m: api.Member) {
  if (!m.publicEncryptionKey) return 'No share'
  if (m.status !== 'Active') return 'After joining'
  return recoveryRoles[m.recoveryRole ?? 'Participant'] ?? m.recoveryRole
}

export function Members({ n, trust }: PageProps) {
  const { held, members, loaded, loading, error, retry } = useMembers(n.name)
  const [acting, setActing] = useState<api.Member>()
  const [adding, setAdding] = useState(false)
  const { mayVote } = useVote()
  // An owner needs no vote to make a link, also one for a new key of their own.
  const mayInvite = !n.personal && (mayVote || !n.refused?.grant)
  const [inviting, setInviting] = useState(new URLSearchParams(useSearch()).has('invite'))
  const [importing, setImporting] = useState(false)
  const [removing, setRemoving] = useState<api.Member>()
  const [done, setDone] = useState('')
  const replacing = useReplaceKey(n, r => setDone(outcomeOf(r)))
  const [, go] = useLocation()
  const voters = members.filter(isVoter)
  const majority = useVotes(n.name, members.map(m => m.status).join(), members.length > 0)?.needed
  const charter = useDerived(() => charterOf(n.name), [n.name, acting]).value
  const recovery = members.filter(m => m.publicEncryptionKey && m.status === 'Active')
  const keyless = members.filter(m => !isOperator(m) && !m.publicEncryptionKey)
  const who = useSignedInAs()
  const isHeld = (m: api.Member) => held.some(k => k.memberId === m.memberId)
  // Without the key in this browser, the dialog offers to import it, or to sign elsewhere.
  const mayJoinAs = (m: api.Member) => !n.refused?.govern && (mayVote || isHeld(m) || who === `key:${m.memberId}`)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        actions={
          <>
            {charter && (
              <Button onPress={() => saveCharter(n.name, charter)}>Download the file for other founders</Button>
            )}
            <Button onPress={() => setImporting(true)}>Import a key</Button>
            <VoterButton onPress={() => setAdding(true)}>Add member</VoterButton>
            {mayInvite && (
              <Button kind="primary" onPress={() => setInviting(true)}>
                Invite organisation
              </Button>
            )}
          </>
        }
        lead={
          members.length > 0 && (
            <>
              {voters.length} of {members.filter(m => !isOperator(m)).length} members are active.
              {!!majority && ` A majority is ${majority}.`} Recovery shares: {recovery.length}. <Mark kind="reported" />
            </>
          )
        }
      >
        Members
      </Title>
      <NoVote />
      {loading && <Loading what="the members" />}
      {error ? <ProblemView error={error} retry={retry} /> : null}
      {done && <Notice tone="healthy">{done}</Notice>}
      {keyless.length > 0 && (
        <Notice tone="attention">
          <p>
            <b>
              {keyless.map(m => plain(memberName(m, m.memberId))).join(', ')}{' '}
              {keyless.length === 1 ? 'has no encryption key and holds' : 'have no encryption key and hold'} no recovery
              share.
            </b>{' '}
            To change that, let them save <i>Public files</i> under <Link href="/keys">Keys</Link>, and propose the
            member again with this file.
          </p>
        </Notice>
      )}
      <TakeShares n={n} members={members} held={held} onDone={setDone} />
      <HideOperator n={n} members={members} onDone={setDone} />
      {loaded && <Invitations n={n} trust={trust} members={members} pageFailed={!!error} />}
      {loaded && <PresentMargins n={n} />}
      {loaded && (
        <Panel flush title="Members">
          <Table
            label="Members"
            rows={[...members].sort(
              (a, b) =>
                Number(isOperator(a)) - Number(isOperator(b)) ||
                memberName(a, a.memberId).localeCompare(memberName(b, b.memberId)),
            )}
            id={m => m.memberId}
            empty={
              <EmptyState icon="people" title="No members">
                The service reports no members. Without an active member, nobody can propose or vote.
              </EmptyState>
            }
            columns={[
              {
                kind: 'name',
                name: 'Name',
                value: m => plain(memberName(m, m.memberId)),
                cell: m => (
                  <>
                    {isOperator(m) && (
                      <span className="tag">
                        {n.status.nodes?.some(s => s.host === m.memberId) ? 'host' : 'operator'}
                      </span>
                    )}{' '}
                    {isHeld(m) && <span className="tag">key here</span>}
                  </>
                ),
              },
              {
                kind: 'status',
                name: 'Status',
                value: m =>
                  m.status === 'Active'
                    ? ['healthy', 'Active']
                    : ['working', m.status === 'Accepted' ? 'Has not joined yet' : m.status],
                width: 195,
              },
              {
                kind: 'text',
                name: 'Recovery',
                value: m => recoveryOf(m),
                width: 120,
              },
              { kind: 'identifier', name: 'Member ID', value: m => m.memberId, width: 148, extra: true },
              {
                kind: 'time',
                name: 'Certificate until',
                value: m => certificateEnd(m.certificate),
                only: 'date',
                bare: true,
                none: 'unknown',
                extra: true,
              },
              {
                kind: 'actions',
                name: 'Actions',
                width: 280,
                hidden: !mayInvite && !mayVote && !members.some(m => m.status !== 'Active' && mayJoinAs(m)),
                cell: m => (
                  <span className="row">
                    {mayInvite && !isOperator(m) && (
                      <Button kind="quiet" onPress={() => replacing.begin(m)}>
                        Replace key
                      </Button>
                    )}
                    {m.status !== 'Active' && mayJoinAs(m) && (
                      <Button kind={isHeld(m) ? 'primary' : undefined} onPress={() => setActing(m)}>
                        Join as <Name>{memberName(m, m.memberId)}</Name>
                      </Button>
                    )}
                    {m.status === 'Active' && mayVote && !isOperator(m) && (
                      <Button kind="quiet" onPress={() => setRemoving(m)}>
                        Propose removal
                      </Button>
                    )}
                  </span>
                ),
              },
            ]}
          />
        </Panel>
      )}
      {replacing.dialog}
      {acting && (
        <JoinDialog
          key={trust.pin?.key}
          n={n}
          pin={trust.pin}
          member={acting}
          onClose={() => setActing(undefined)}
          onDone={() => {
            setDone(`${memberName(acting, acting.memberId)} is active.`)
            setActing(undefined)
          }}
        />
      )}
      <Dialog title="Import a key" open={importing} onClose={() => setImporting(false)}>
        <ImportKey
          network={n.name.toLowerCase()}
          onDone={m => {
            setImporting(false)
            setDone(
              members.some(x => x.memberId === m.memberId)
                ? 'Key imported.'
                : 'Key imported. It does not belong to a member of this network.',
            )
          }}
        />
      </Dialog>
      {adding && (
        <ActionDialog
          n={n}
          name="set_member"
          title="Add member"
          onClose={() => setAdding(false)}
          onDone={id => go(`/networks/${n.name}/proposals/${id}`)}
        />
      )}
      {inviting && mayInvite && <InviteDialog n={n} onClose={() => setInviting(false)} />}
      {removing && (
        <MemberChangeDialog
          n={n}
          title={`Propose to remove ${memberName(removing, removing.memberId)}`}
          onClose={() => setRemoving(undefined)}
          actions={[{ name: 'remove_member', args: { member_id: removing.memberId } }]}
          onDone={r => {
            setRemoving(undefined)
            setDone(outcomeOf(r))
          }}
        />
      )}
      {voters.length > 0 && (
        <p>
          Members decide on <Link href={`/networks/${n.name}/proposals`}>proposals</Link>.
        </p>
      )}
    </>
  )
}
