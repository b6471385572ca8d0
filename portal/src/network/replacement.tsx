// What voters read of a proposal that replaces a member's key.
import { useQuery } from '@tanstack/react-query'
import { queries } from '../api/live'
import { GOV, dataOfUser, type Member } from '../api/portal'
import { text } from '../crypto/bytes'
import * as db from '../crypto/db'
import type { Action } from '../intents'
import { claimed, recognise, replacesKeys, same, type AsUser, type Replacement, type Service } from '../replacement'
import { CodeToHear } from '../trust/check_code'
import { direct, isOpen, readJSON, relayed, type Reader } from '../trust/node'
import { Mark, Name, Notice } from '../ui/ui'
import { usersWithKeyOf } from '../user_keys'
import { useRefused } from './rights'
import { readUsers } from './user_keys'

async function serviceAt(read: Reader): Promise<Service> {
  const members = await readJSON<{ value: Member[] }>(read, `/gov/service/members?api-version=${GOV}`)
  const constitution = await read(`/gov/service/constitution?api-version=${GOV}`)
  return { members: members.value, enforced: replacesKeys(text(constitution.body)) }
}

type ServiceAt = Service & { reported: boolean; read: Reader }

// readService asks a node itself where that is possible. The managed service could give one member the name or
// the data of another.
export async function readService(network: string, mayGovern: boolean): Promise<ServiceAt> {
  const pin = await db.pin(network)
  const reported = !pin || !mayGovern || !(await isOpen(network))
  const read = reported ? relayed(network) : direct(network, pin.key)
  return { ...(await serviceAt(read)), reported, read }
}

// touchesOthers reports whether a replacement removes a user that does not have the old key, or changes a user's data.
async function touchesOthers(service: ServiceAt, { oldId, user }: Replacement): Promise<boolean> {
  const old = service.members.find(m => m.memberId === oldId)
  if (!old || !user.removes.length) return false
  const own = await usersWithKeyOf(await readUsers(service.read), old.certificate)
  const taken = own.find(u => u.userId === user.takes)
  const changesData = !!taken && !same(dataOfUser(taken), user.data ?? {})
  return changesData || user.removes.some(id => !own.some(u => u.userId === id))
}

// Not under 'network': a user has few tunnels, and each new status would open one.
const keyOf = (network: string, actions: Action[], mayGovern: boolean) => [
  'replacement',
  network.toLowerCase(),
  claimed(actions) && actions,
  mayGovern,
]

// replacementAsShown returns what useReplacement has found for a member who may vote.
export const replacementAsShown = (network: string, actions: Action[]) =>
  queries.getQueryData<{ found?: Replacement }>(keyOf(network, actions, true))?.found

// useReplacement has no data for a proposal that lacks the form of a replacement.
export function useReplacement(network: string, actions: Action[]) {
  const claim = claimed(actions)
  const mayGovern = !useRefused().govern
  return useQuery({
    queryKey: keyOf(network, actions, mayGovern),
    enabled: !!claim,
    meta: { aside: true },
    staleTime: 60e3,
    queryFn: async () => {
      const service = await readService(network, mayGovern)
      const found = await recognise(actions, service)
      // A failure here must not hide the check code.
      const isDoubtful = !!found && (await touchesOthers(service, found).catch(() => true))
      return { found, isDoubtful, reported: service.reported }
    },
  })
}

export function ReplacementNotice({ network, actions }: { network: string; actions: Action[] }) {
  const { data, error } = useReplacement(network, actions)
  if (!data) return error && <Notice tone="attention">Cannot tell whether this only replaces a key.</Notice>
  if (!data.found)
    return (
      <Notice tone="attention">
        This is no plain replacement of a member’s keys. Compare the name, data, keys and recovery role below with the
        present ones.
      </Notice>
    )
  return (
    <section className="stack" aria-label="Keys to compare">
      <p className="prose">
        Whoever holds the new key will vote as{' '}
        <b>
          <Name>{data.found.name}</Name>
        </b>
        , with the same name, data and recovery role.{' '}
        {data.reported && <Mark kind="reported" text="no node has confirmed the present members" />} Compare this check
        code with them first.
      </p>
      <CodeToHear network={network} keys={data.found.keys.checkCode} />
      <UserNotice user={data.found.user} isDoubtful={data.isDoubtful} />
    </section>
  )
}

function UserNotice({ user, isDoubtful }: { user: AsUser; isDoubtful: boolean }) {
  return (
    <>
      <p className="prose">
        The old key loses all access.{user.takes && ' The new key takes its place as a user.'}
        {user.roles.length > 0 && (
          <>
            {' '}
            The new key gets these roles in the ledger: <Name>{user.roles.join(', ')}</Name>.
          </>
        )}
      </p>
      {isDoubtful && (
        <Notice tone="attention">
          This proposal may change a user’s data, or take away the access of a user with another key. Compare its
          actions with the present users.
        </Notice>
      )}
    </>
  )
}
