// What voters read of a proposal that replaces a member's key.
import { useQuery } from '@tanstack/react-query'
import { queries } from '../api/live'
import { GOV, nodeOrNone, type Member } from '../api/portal'
import { text } from '../crypto/bytes'
import * as db from '../crypto/db'
import type { Action } from '../intents'
import { claimed, recognise, replacesKeys, type Replacement, type Service } from '../replacement'
import { CodeToHear } from '../trust/check_code'
import { direct, isOpen, readJSON, relayed, type Reader } from '../trust/node'
import { Mark, Name, Notice } from '../ui/ui'
import { useRefused } from './rights'

async function serviceAt(read: Reader): Promise<Service> {
  const members = await readJSON<{ value: Member[] }>(read, `/gov/service/members?api-version=${GOV}`)
  const constitution = await read(`/gov/service/constitution?api-version=${GOV}`)
  return { members: members.value, enforced: replacesKeys(text(constitution.body)) }
}

// readService asks a node itself where that is possible. The managed service could give one member the name or
// the data of another.
export async function readService(network: string, mayGovern: boolean): Promise<Service & { reported: boolean }> {
  const pin = await db.pin(network)
  const reported = !pin || !mayGovern || !(await isOpen(network))
  return { ...(await serviceAt(reported ? relayed(network) : direct(network, pin.key))), reported }
}

// Not under 'network': a user has few tunnels, and each new status would open one.
const keyOf = (network: string, actions: Action[], mayGovern: boolean) => [
  'replacement',
  network.toLowerCase(),
  claimed(actions),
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
      const path = found && `gov/service/users/${encodeURIComponent(found.oldId)}`
      const user = path && (await nodeOrNone(network, path).catch(() => undefined))
      return { found, isUser: !!user, reported: service.reported }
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
      {/* The lookup finds neither a ledger's users nor a renewed certificate, and it can fail. */}
      <Notice tone={data.isUser ? 'attention' : 'info'}>
        {data.isUser
          ? 'The old key is also a user, and stays one.'
          : 'If the old key is also a user, such as a ledger’s administrator, it stays one.'}{' '}
        Under “Users and tokens”, add the new key, and remove the old one.
      </Notice>
    </section>
  )
}
