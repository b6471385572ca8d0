// A proposal that adds or removes a member, together with the recovery threshold that then fits.
import { useState, type ComponentProps } from 'react'
import { concernsMargins, proposedMargins } from '../api/margins'
import type * as api from '../api/portal'
import { propose, type Action } from '../intents'
import { SignDialog } from '../signing/dialog'
import { toSign } from '../signing/message'
import { useDerived } from '../ui/derived'
import { Check, Notice } from '../ui/ui'

export const setThreshold = (shares: number): Action => ({
  name: 'set_recovery_threshold',
  args: { recovery_threshold: shares },
})

type Props = Omit<ComponentProps<typeof SignDialog>, 'network' | 'open' | 'make'> & {
  n: api.Network
  actions: Action[]
}

export function MemberChangeDialog({ n, actions, children, disabled, ...dialog }: Props) {
  // It asks once, and nothing can be signed before the response: a later one could change the message before the click.
  const { value: report, error } = useDerived(
    async () => (concernsMargins(actions) ? proposedMargins(n.name, actions) : null),
    [n.name, JSON.stringify(actions)],
  )
  const [chosen, setChosen] = useState<boolean>()
  const fit = report?.fit
  // A removal lowers the threshold only on request, because fewer members can then open the data.
  const removes = actions.some(a => a.name === 'remove_member')
  const wanted = chosen ?? (!removes && !!fit && fit > report.now.threshold)
  const threshold = fit && wanted ? [setThreshold(fit)] : []
  const all = removes ? [...threshold, ...actions] : [...actions, ...threshold]
  const pending = report === undefined && error === undefined
  const fails = !!report?.refusal && !threshold.length
  return (
    <SignDialog
      {...dialog}
      network={n.name}
      open
      disabled={disabled || pending || fails}
      make={() => toSign('proposal', propose(n.status.appUri, all))}
    >
      {children}
      {!!fit && (
        <Check value={wanted} onChange={setChosen}>
          Also change the recovery threshold from {report.now.threshold} to {fit}
        </Check>
      )}
      {error !== undefined && (
        <Notice tone="attention">The fitting recovery threshold is not known, so it stays as it is.</Notice>
      )}
    </SignDialog>
  )
}
