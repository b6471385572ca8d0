// A proposal that adds or removes a member, together with the recovery threshold that then fits.
import { useState, type ComponentProps } from 'react'
import { concernsMargins, proposedMargins } from '../api/margins'
import * as api from '../api/portal'
import { propose, type Action } from '../intents'
import { SignDialog } from '../signing/dialog'
import { toSign } from '../signing/message'
import { fromNode } from '../signing/subject'
import { useDerived } from '../ui/derived'
import { Check, Notice, count } from '../ui/ui'

export const setThreshold = (shares: number): Action => ({
  name: 'set_recovery_threshold',
  args: { recovery_threshold: shares },
})

// raiseThreshold also replaces the ledger secret. Otherwise the shares of the lower threshold open new data too.
export const raiseThreshold = (shares: number): Action[] => [setThreshold(shares), { name: 'trigger_ledger_rekey' }]

const changeThreshold = ({ from, to }: { from: number; to: number }) =>
  to > from ? raiseThreshold(to) : [setThreshold(to)]

// presentThreshold asks a node itself. The managed service could report too low a number, and so pass off a lower
// threshold as a higher one.
async function presentThreshold(network: string): Promise<number> {
  const info = await fromNode(network, `/gov/service/info?api-version=${api.GOV}`)
  return JSON.parse(info).configuration.recoveryThreshold
}

// confirmRaise returns the present threshold, and throws unless shares is more than that.
export async function confirmRaise(network: string, shares: number): Promise<number> {
  const present = await presentThreshold(network)
  if (shares > present) return present
  throw new Error(`A node says that a recovery already requires ${count(present, 'share')}. Leave it as it is.`)
}

const removesMember = (actions: Action[]): boolean => actions.some(a => a.name === 'remove_member')

interface Advice {
  refusal?: string // why the actions fail with the present threshold
  change?: { from: number; to: number }
}

async function adviceFor(network: string, actions: Action[]): Promise<Advice> {
  if (!concernsMargins(actions)) return {}
  const { fit, refusal } = await proposedMargins(network, actions)
  if (!fit || actions.some(a => a.name === 'set_recovery_threshold')) return { refusal }
  const from = await presentThreshold(network)
  return fit > from || removesMember(actions) ? { refusal, change: { from, to: fit } } : { refusal }
}

type Props = Omit<ComponentProps<typeof SignDialog>, 'network' | 'open' | 'make'> & {
  n: api.Network
  actions: Action[]
}

export function MemberChangeDialog({ n, actions, confirm, disabled, ...dialog }: Props) {
  // It asks once, and nothing can be signed before the response: a later one could change the message before the click.
  const { value: advice, error } = useDerived(() => adviceFor(n.name, actions), [n.name, JSON.stringify(actions)])
  const [chosen, setChosen] = useState<boolean>()
  const change = advice?.change
  // A removal lowers the threshold only on request, because fewer members can then open the data.
  const removes = removesMember(actions)
  const wanted = chosen ?? !removes
  const threshold = change && wanted ? changeThreshold(change) : []
  const all = removes ? [...threshold, ...actions] : [...actions, ...threshold]
  const pending = advice === undefined && error === undefined
  const fails = !!advice?.refusal && !threshold.length
  return (
    <SignDialog
      {...dialog}
      network={n.name}
      open
      disabled={disabled || pending || fails}
      pending={pending}
      make={() => toSign('proposal', propose(n.status.appUri, all))}
      confirm={
        <>
          {confirm}
          {change && (
            <Check value={wanted} onChange={setChosen}>
              Also change the recovery threshold from {change.from} to {change.to}
            </Check>
          )}
          {error !== undefined && (
            <Notice tone="attention">The fitting recovery threshold is not known, so it stays as it is.</Notice>
          )}
        </>
      }
    />
  )
}
