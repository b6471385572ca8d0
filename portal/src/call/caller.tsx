// Who calls an application: a user or a member whose key this browser has, or nobody.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useId, useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../api/portal'
import * as db from '../crypto/db'
import { hold, keyFile, makeMember, openKeyFile, type Held } from '../crypto/keys'
import { readPEM } from '../crypto/textfile'
import { propose, type Action } from '../intents'
import { useDerived } from '../ui/derived'
import { Button, Dialog, Drop, Field, Notice, ProblemView, Segments, download, plain } from '../ui/ui'
import { isLedger } from '../network/kind'
import { useMembers } from '../network/members'
import { certificateTime } from '../signing/clock'
import { SignDialog } from '../signing/dialog'
import { toSign } from '../signing/message'
import { checkNodesKeepIds } from '../network/user_keys'
import { VoterButton } from '../network/voter'
import { relayed } from '../trust/node'
import { passId, usersWithKeyOf } from '../user_keys'

export type Caller = ReturnType<typeof useCaller>

export function useCaller(network: string) {
  // Stored apart from members' keys, which sign in and vote. Here, memberId is the ID of the user.
  const place = db.usersAt(network)
  const stored = async () => (await db.draft<Held[]>(place)) ?? []
  const q = useQuery({ queryKey: [place], queryFn: stored })
  const users = q.data ?? []
  const { held: members, loading, error } = useMembers(network)
  const [chosen, choose] = useState<string>()
  const [token, setToken] = useState('')
  const key = [...users, ...members].find(k => chosen === undefined || k.memberId === chosen)
  // keep stores the key of a user, or forgets it.
  const keep = async (id: string, held?: Held) => {
    const added = held ? [db.behindLock(held, await db.keys())] : []
    await db.putDraft(place, [...added, ...(await stored()).filter(k => k.memberId !== id)])
    await q.refetch()
    choose(held?.memberId)
  }
  return { users, members, key, choose, keep, token, setToken, error, loading: loading || q.isPending }
}

export function CallerChoice({ n, caller, required }: { n: api.Network; caller: Caller; required?: boolean }) {
  const id = useId()
  const { key, users, members } = caller
  const options = (keys: Held[], kind: string) =>
    keys.map(k => (
      <option
        key={k.memberId}
        value={k.memberId}
      >{`${plain(k.label)} (${kind}${users.some(u => u.renews === k.memberId) ? ', old certificate' : ''})`}</option>
    ))
  return (
    <div className="field">
      <label htmlFor={id}>Call as</label>
      <select id={id} value={key?.memberId ?? ''} onChange={e => caller.choose(e.target.value)}>
        {options(users, 'user')}
        {options(members, 'member')}
        {!required && <option value="">{caller.loading ? 'Reading your keys…' : 'No certificate'}</option>}
      </select>
      {key && users.includes(key) && (
        <UserState key={key.memberId} n={n} user={key} forget={() => void caller.keep(key.memberId)} />
      )}
    </div>
  )
}

// actionsFor returns the proposal that adds a user. A renewed certificate gets the earlier one's ID and data.
async function actionsFor(network: string, user: Held): Promise<Action[]> {
  const old = user.renews && (await api.nodeOrNone<api.User>(network, `gov/service/users/${user.renews}`))
  const [same] = old ? await usersWithKeyOf([old], user.certificate) : []
  if (!user.renews || !same) return [{ name: 'set_user', args: { cert: user.certificate } }]
  await checkNodesKeepIds(relayed(network))
  // The managed service could name another user's ID. So nodes find the ID from the earlier certificate.
  return passId(user.renews, user.certificate, api.dataOfUser(same))
}

function UserState({ n, user, forget }: { n: api.Network; user: Held; forget: () => void }) {
  const [, go] = useLocation()
  const [dialog, setDialog] = useState<'propose' | 'forget'>()
  const close = () => setDialog(undefined)
  const name = plain(user.label)
  const known = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'user', user.memberId],
    queryFn: async () => !!(await api.nodeOrNone(n.name, `gov/service/users/${user.memberId}`)),
    enabled: !isLedger(n), // which has users of its own
    refetchInterval: q => !q.state.data && 3000,
  })
  const isKnown = known.data !== false
  const proposal = useDerived(
    async () => (isKnown ? undefined : actionsFor(n.name, user)),
    [n.name, user.memberId, isKnown],
  )
  return (
    <>
      <div className="row small">
        <Button kind="quiet" onPress={() => download(`${user.label}_cert.pem`, user.certificate)}>
          Download certificate
        </Button>
        <Button kind="quiet" onPress={() => setDialog('forget')}>
          Forget key
        </Button>
      </div>
      {known.data === false && (
        <Notice tone="info">
          <p>Members have not added {name} as a user yet.</p>
          <div className="row">
            <VoterButton disabled={!proposal.value} onPress={() => setDialog('propose')}>
              Propose this user
            </VoterButton>
          </div>
          {proposal.error !== undefined && <ProblemView error={proposal.error} />}
        </Notice>
      )}
      <SignDialog
        network={n.name}
        title={`Propose the user ${name}`}
        open={dialog === 'propose'}
        onClose={close}
        make={() => toSign('proposal', propose(n.status.appUri, proposal.value ?? []))}
        onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
      />
      <Dialog title={`Forget the key of ${name}`} open={dialog === 'forget'} onClose={close}>
        <p>
          {user.exported ? 'You can import it again from its file.' : 'There is no copy of this key.'} The user stays in
          the network until members remove it.
        </p>
        <div className="row end">
          <Button onPress={close}>Cancel</Button>
          <Button kind="primary" danger onPress={forget}>
            Forget key
          </Button>
        </div>
      </Dialog>
    </>
  )
}

export function NewUser({ network, caller, onClose }: { network: string; caller: Caller; onClose: () => void }) {
  const [how, setHow] = useState<'create' | 'import'>('create')
  const [name, setName] = useState('developer')
  const [passphrase, setPassphrase] = useState('')
  const [files, setFiles] = useState<File[]>([])
  const creates = how === 'create'
  const add = useMutation({
    onSuccess: onClose,
    mutationFn: async () => {
      const fresh = creates
        ? await makeMember(name.trim(), false, certificateTime())
        : await openKeyFile((await Promise.all(files.map(readPEM))).join('\n'), passphrase)
      if (creates && passphrase) download(`${name.trim()}.pem`, await keyFile(fresh, passphrase))
      await caller.keep(fresh.memberId, await hold(fresh, network, name.trim(), !creates || !!passphrase))
    },
  })
  return (
    <Dialog title="Add a user’s key" open onClose={onClose}>
      <p className="prose">
        The key stays in this browser. It has no lock, so whoever has this computer can use it. Import a member’s key
        under Keys instead.
      </p>
      <div>
        <Segments
          label="Origin of the key"
          value={how}
          onChange={setHow}
          options={[
            { value: 'create', name: 'New key' },
            { value: 'import', name: 'From files' },
          ]}
        />
      </div>
      <Field label="Name" value={name} onChange={setName} required />
      {!creates && <Drop label="Certificate and private key, PEM" multiple onFiles={setFiles} />}
      <Field
        label="Passphrase"
        kind="password"
        value={passphrase}
        onChange={setPassphrase}
        hint={
          creates ? 'Optional. With one, you get an encrypted copy of the key as a file.' : 'Only for an encrypted key.'
        }
      />
      {add.error && <ProblemView error={add.error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button kind="primary" disabled={!name.trim() || add.isPending} onPress={() => add.mutate()}>
          {creates ? 'Create key' : 'Import key'}
        </Button>
      </div>
    </Dialog>
  )
}
