// A ledger's users and their roles. They come from a node, because the managed service could leave out a user of its own.
import { useInfiniteQuery, useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'wouter'
import { CallerChoice, useCaller } from '../../call/caller'
import { parsePEMCertificate, type Certificate } from '../../crypto/x509'
import { WaitsForKey } from '../../lock/unlock'
import { memberName, useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { noteRoles } from '../../trust/learn'
import {
  Button,
  Check,
  Dialog,
  Drop,
  EmptyState,
  Field,
  Identifier,
  Loading,
  Mark,
  Name,
  Notice,
  Panel,
  ProblemView,
  Segments,
  Table,
  plain,
} from '../../ui/ui'
import { ROLES, certificateIn, lacksRole, userIdOf, userIdOfCertificate, type Ledger, type User } from './ledger'
import { useLedger } from './use_ledger'

export function LedgerUsers(page: PageProps) {
  const { n } = page
  const caller = useCaller(n.name)
  const { members, loaded } = useMembers(n.name)
  const { ledger, about, locked } = useLedger(page, caller.loading ? undefined : caller.key)
  const [change, setChange] = useState<{ removed?: User }>()
  const administers =
    !locked && !lacksRole(about.error) && !!about.data?.caller.assignedRoles?.includes('Administrator')
  const list = useInfiniteQuery({
    queryKey: ['ledger users', ledger.id],
    initialPageParam: '',
    queryFn: ({ pageParam }) => ledger.users(pageParam),
    getNextPageParam: last => last.nextLink,
    enabled: administers,
    retry: false,
    gcTime: 0,
  })
  const refresh = () => {
    void about.refetch() // an Administrator can give up its own role
    if (administers) void list.refetch()
  }
  const error = [caller.error, about.error, list.error].find(e => e && !lacksRole(e))
  const loading = caller.loading || (about.isLoading && !about.isFetched) || list.isLoading
  const keys = [...caller.users, ...caller.members]
  const owner = ({ userId }: User) => {
    const key = keys.find(k => userIdOf(k.memberId) === userId)
    if (key) return `${plain(key.label)} (in this browser)`
    const member = members.find(m => userIdOf(m.memberId) === userId)
    if (!member) return <span className="muted">{loaded ? 'No name' : '–'}</span>
    return (
      <>
        Member <Name>{memberName(member, member.memberId)}</Name> <Mark kind="reported" />
      </>
    )
  }
  return (
    <Panel title="Users" actions={administers && <Button onPress={() => setChange({})}>Give a role</Button>}>
      <p className="prose muted">
        A Reader reads entries, a Contributor also appends them, and an Administrator also manages users. Administrators
        change roles at once. Members do so by vote, with “Add user”.
      </p>
      {caller.key && <WaitsForKey held={caller.key}>Unlock it to list the users.</WaitsForKey>}
      {loading && <Loading what="the users" />}
      {error && <ProblemView error={error} retry={refresh} />}
      {!administers && !locked && !loading && !error && (
        <EmptyState slim>
          {n.refused?.govern ?? 'The ledger lists its users only for the key of an Administrator.'} The managed service
          reports their roles under <Link href={`/networks/${n.name}/tables`}>Tables</Link>.
        </EmptyState>
      )}
      {administers && list.data && (
        <Table
          label="Users"
          rows={list.data.pages.flatMap(p => p.ledgerUsers)}
          id={u => u.userId}
          columns={[
            { kind: 'text', name: 'User', exact: true, cell: owner },
            { kind: 'text', name: 'Roles', value: u => plain(u.assignedRoles.join(', ')) },
            // Whole, because an intruder can make a certificate whose ID has the same ends as a known one.
            {
              kind: 'text',
              name: 'User ID',
              width: 360,
              cell: u => <Identifier value={plain(u.userId)} label="the user ID" whole />,
            },
            {
              kind: 'actions',
              name: 'Actions',
              cell: u => (
                <Button kind="quiet" onPress={() => setChange({ removed: u })}>
                  Remove
                </Button>
              ),
            },
          ]}
        />
      )}
      {administers && list.hasNextPage && (
        <Notice
          tone="info"
          actions={
            <Button disabled={list.isFetching} onPress={() => void list.fetchNextPage()}>
              Show more users
            </Button>
          }
        >
          This is not the whole list.
        </Notice>
      )}
      {keys.length > 1 && <CallerChoice n={n} caller={caller} required />}
      {change && (
        <RoleDialog
          ledger={ledger}
          service={page.trust.pin?.key}
          known={[...keys, ...members].map(holder => holder.certificate)}
          removed={change.removed}
          onClose={() => {
            setChange(undefined)
            refresh()
          }}
        />
      )}
    </Panel>
  )
}

// readable leaves out what the managed service has reported in place of a certificate.
const readable = (certificates: string[]): Certificate[] =>
  certificates.flatMap(pem => {
    try {
      return [parsePEMCertificate(pem)]
    } catch {
      return []
    }
  })

interface RoleChange {
  ledger: Ledger
  service?: string
  known: string[] // the certificates of members, and of this browser's keys
  removed?: User
  onClose: () => void
}

// RoleDialog gives a user a role, or takes all roles from the user that is to be removed.
function RoleDialog({ ledger, service, known, removed, onClose }: RoleChange) {
  const [chosen, setChosen] = useState<Certificate[]>([])
  const [id, setId] = useState('')
  const [endsKey, setEndsKey] = useState(true)
  const [role, setRole] = useState('Reader')
  const save = useMutation({
    mutationFn: async () => {
      const candidates = [...chosen, ...readable(known)]
      if (removed) await ledger.removeUser(removed.userId, endsKey, candidates)
      else await ledger.setRole(id.trim(), role, candidates)
      if (service) await noteRoles(service, removed?.userId ?? id.trim(), removed ? [] : [role], removed?.assignedRoles)
    },
    onSuccess: onClose,
  })
  return (
    <Dialog title={removed ? 'Remove a user' : 'Give a role'} open onClose={onClose}>
      {removed ? (
        <>
          <Identifier value={plain(removed.userId)} label="the user ID" whole />
          <p className="prose">This user loses all access at once, without a vote. Its entries stay.</p>
          <Check value={endsKey} onChange={setEndsKey}>
            Also remove other certificates of its key, such as a renewed one
          </Check>
          {endsKey && (save.isError || chosen.length > 0) && (
            <Drop
              label="The user’s certificate file"
              onFiles={async files => setChosen(files.length ? [await certificateIn(files)] : [])}
            />
          )}
        </>
      ) : (
        <>
          <Drop
            label="The user’s certificate file, unless you enter the ID below"
            onFiles={async files => {
              setId('') // if this file is refused, the earlier one must not count
              if (!files.length) return
              const certificate = await certificateIn(files)
              setChosen([certificate])
              setId(await userIdOfCertificate(certificate))
            }}
          />
          <Field
            label="User ID"
            value={id}
            onChange={setId}
            autoFocus
            hint="The SHA-256 fingerprint of the user’s certificate, or the object ID in its tokens"
          />
          <div className="row">
            <Segments
              label="Role"
              value={role}
              onChange={setRole}
              options={ROLES.map(name => ({ value: name, name }))}
            />
          </div>
          <p className="prose">
            The role replaces the user’s present ones at once, without a vote. Each of these roles reads all entries.
            IDs and roles are public.
          </p>
        </>
      )}
      {save.error && <ProblemView error={save.error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          danger={!!removed}
          disabled={save.isPending || (!removed && !id.trim())}
          onPress={() => save.mutate()}
        >
          {removed ? 'Remove user' : 'Give role'}
        </Button>
      </div>
    </Dialog>
  )
}
