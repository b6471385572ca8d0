// The page of an invitation's link. The visitor has no account: they make a key, which accepts the
// invitation and signs in.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link, useLocation } from 'wouter'
import { Problem } from '../../api/http'
import * as people from '../../api/people'
import { acceptedAt, roleWords, type Accepted } from '../../api/people'
import * as db from '../../crypto/db'
import {
  Button,
  DateTime,
  Dialog,
  EmptyState,
  Facts,
  Icon,
  Loading,
  Panel,
  ProblemView,
  Title,
  plain,
} from '../../ui/ui'
import { useBrowserKeys } from '../../network/members'
import { allowActivation } from '../../signing/activate'
import { ImportKey, MakeKey } from '../../signing/make_key'
import { OwnPortal } from '../../signing/own_portal'
import type { MemberKeys } from '../../review'
import { AcceptedElsewhere, KeysElsewhere } from './invite_elsewhere'
import { InvitedTo } from './invited_to'
import { KeyList } from './sign_in'

const STORE = 'invitation' // in the tab only, so that a reload goes on

// secretOf takes the secret out of the address, so that neither history nor bookmarks keep it.
function secretOf(hash: string): string {
  const given = /^#([A-Z0-9]{20,})$/.exec(hash)?.[1]
  if (given) {
    sessionStorage.setItem(STORE, given)
    history.replaceState(null, '', location.pathname)
  }
  return given ?? sessionStorage.getItem(STORE) ?? ''
}

export function Invite({ hash, onDone }: { hash: string; onDone: () => void }) {
  const [secret, setSecret] = useState(() => secretOf(hash))
  const [, go] = useLocation()
  const [importing, setImporting] = useState(false)
  const [error, setError] = useState<unknown>()
  const [elsewhere, setElsewhere] = useState<MemberKeys>()
  const keys = useBrowserKeys()
  useEffect(() => {
    if (hash.length > 1) setSecret(secretOf(hash))
  }, [hash])
  const q = useQuery({
    queryKey: ['invitation', secret],
    queryFn: () => people.invited(secret),
    enabled: !!secret,
    retry: false,
    staleTime: Number.POSITIVE_INFINITY,
  })
  // typedName is that of a key which this page has just created.
  const join = async (memberId: string, typedName?: string) => {
    setError(undefined)
    try {
      const key = (await db.keys()).find(k => k.memberId === memberId)!
      await people.signInWithKey(key, secret, typedName)
      const { network, role, recovery, replaces } = q.data!
      const name = typedName ?? q.data!.name
      if (role === 'member')
        await db.putDraft(acceptedAt(network), { memberId, name, recovery, replaces } satisfies Accepted)
      if (role === 'member' && typedName !== undefined) await allowActivation(network, [memberId])
      sessionStorage.removeItem(STORE)
      onDone()
      go(`/networks/${q.data!.network}${q.data!.role === 'member' ? '/members' : ''}`)
    } catch (e) {
      setError(e)
    }
  }
  const enter = () => {
    sessionStorage.removeItem(STORE)
    onDone()
    go('/networks')
  }
  if (elsewhere) return <AcceptedElsewhere keys={elsewhere} />
  if (q.isLoading) return <Loading what="the invitation" />
  if (!q.data) {
    const code = q.error instanceof Problem ? q.error.code : ''
    if (q.error && !code.startsWith('Invitation'))
      return (
        <>
          <Title>Invitation</Title>
          <ProblemView error={q.error} retry={() => void q.refetch()} />
        </>
      )
    return <Spent code={code} message={secret ? (q.error?.message ?? '') : ''} onDone={enter} />
  }
  const i = q.data
  const invitedTo = i.replaces ? 'replace its key in' : i.role === 'member' ? 'join' : 'follow'
  return (
    <>
      <Title lead={`${plain(i.name)} is invited to ${invitedTo} this network.`}>
        {i.replaces ? 'New key for' : 'Invitation to'} {i.network}
      </Title>
      {error !== undefined && <ProblemView error={error} />}
      <InvitedTo i={i} />
      {i.role === 'member' && (i.attached || i.nodes === 'confidential') && (
        <Panel title="Before you create a key">
          {i.attached && (
            <p className="prose">
              Each party of this network should vote in its own portal. If your own party runs this server, go on below.
            </p>
          )}
          <OwnPortal next="open your link with the address that this prints in place of the server’s" />
          {i.nodes === 'confidential' && (
            <p className="prose">
              Ask the person who invited you for the policy file that names the nodes’ code, and not the operator. You
              need it to verify the nodes on <i>Trust</i>, and to approve a recovery.
            </p>
          )}
        </Panel>
      )}
      <div className="cols">
        <Panel title="What you accept">
          <Facts
            rows={[
              ['You can', roleWords[i.role]],
              ...(i.recovery
                ? ([['Recovery', 'You hold one share of the key that recovers the network’s private data']] as [
                    string,
                    string,
                  ][])
                : []),
              [
                'Invited by',
                plain(
                  i.invitedBy === 'token' ? 'the administrator of the managed service' : people.nameOf(i.invitedBy),
                ),
              ],
              ['Valid until', <DateTime at={i.expiresAt} />],
            ]}
          />
          {i.role === 'member' && (
            <ol className="steps">
              <li>
                <Icon name="keys" />
                <div className="body">You create a key, here.</div>
              </li>
              <li>
                <Icon name="people" />
                <div className="body">You read its check code to the person who invited you.</div>
              </li>
              <li>
                <Icon name="proposals" />
                <div className="body">
                  {i.replaces
                    ? 'The members vote. The new key then takes the place of the old one, which can no longer vote or sign in.'
                    : i.attached
                      ? 'The members vote to add you.'
                      : 'The members vote to add you. A key that you create here then joins by itself: it signs that you accept the network’s rules and nodes.'}
                </div>
              </li>
              {i.attached && (
                <li>
                  <Icon name="recovery" />
                  <div className="body">
                    You set up a keeper: a small program on a machine that is always on. It approves recoveries for you,
                    which a browser cannot do in this network.
                    {!i.replaces &&
                      ' When the keeper has reported, a key that you create here joins by itself: it signs that you accept the network’s rules and nodes.'}
                  </div>
                </li>
              )}
            </ol>
          )}
        </Panel>
        <Panel title="Create your key">
          <p className="prose">
            {i.role === 'member'
              ? 'Your key signs your votes and signs you in. It is created in this browser and never leaves it, except in a key file that you save.'
              : 'Your key signs you in. It is created in this browser and never leaves it, except in a key file that you save.'}
          </p>
          <MakeKey
            network={i.network.toLowerCase()}
            name={i.name}
            isNameFixed={!!i.replaces}
            recovery={i.recovery}
            done={i.replaces ? 'Create the new key' : 'Accept the invitation'}
            onDone={(m, name) => void join(m.memberId, name)}
          />
          <p className="small muted">
            Do you already have a key?{' '}
            <Button kind="link" onPress={() => setImporting(true)}>
              Import the key file
            </Button>
          </p>
          <KeysElsewhere secret={secret} recovery={i.recovery} onDone={setElsewhere} />
          {keys.length > 0 && (
            <details>
              <summary>Use a key that this browser has</summary>
              <KeyList keys={keys} act="Accept" onChoose={k => void join(k.memberId)} />
            </details>
          )}
        </Panel>
      </div>
      <Dialog title="Import a key" open={importing} onClose={() => setImporting(false)}>
        <ImportKey
          network={i.network.toLowerCase()}
          onDone={m => {
            setImporting(false)
            void join(m.memberId)
          }}
        />
      </Dialog>
    </>
  )
}

const spentTitles: Record<string, string> = {
  InvitationAccepted: 'This invitation was accepted',
  InvitationExpired: 'This invitation has expired',
  InvitationWithdrawn: 'This invitation was withdrawn',
  InvitationEnded: 'This invitation has ended',
}

// Spent is for links that no longer work. Each leads on: to the key that accepted it, or to a new one.
function Spent({ code, message, onDone }: { code: string; message: string; onDone: () => void }) {
  const keys = useBrowserKeys()
  const [importing, setImporting] = useState(false)
  const [error, setError] = useState<unknown>()
  const enter = async (memberId: string) => {
    setError(undefined)
    try {
      await people.signInWithKey((await db.keys()).find(k => k.memberId === memberId)!)
      onDone()
    } catch (e) {
      setError(e)
    }
  }
  const accepted = code === 'InvitationAccepted'
  return (
    <div className="door">
      <Title>Invitation</Title>
      <Panel>
        <EmptyState
          icon="people"
          title={spentTitles[code] ?? 'This link is not an invitation'}
          action={
            accepted && (
              <Button kind={keys.length ? undefined : 'primary'} onPress={() => setImporting(true)}>
                Import the key file
              </Button>
            )
          }
        >
          {accepted
            ? 'If you accepted it, sign in with the key that you created then. If it was somebody else, tell the person who invited you at once: they can withdraw it.'
            : code === 'InvitationEnded'
              ? message
              : `${message && !spentTitles[code] ? message : ''} Ask the person who invited you for a new link.`}
        </EmptyState>
      </Panel>
      {error !== undefined && <ProblemView error={error} />}
      {keys.length > 0 && (
        <Panel title="Sign in with a key in this browser">
          <KeyList keys={keys} act="Sign in" onChoose={k => void enter(k.memberId)} />
        </Panel>
      )}
      {accepted && (
        <p className="prose muted">
          Have you lost the key and its file? Ask another member to choose <i>Replace key</i>, which gives you a new
          link.
        </p>
      )}
      <p>
        <Link href="/" onClick={() => sessionStorage.removeItem(STORE)}>
          Other ways to sign in
        </Link>
      </p>
      <Dialog title="Import a key" open={importing} onClose={() => setImporting(false)}>
        <ImportKey
          network=""
          onDone={m => {
            setImporting(false)
            void enter(m.memberId)
          }}
        />
      </Dialog>
    </div>
  )
}
