// The upgrade of a constitution to this release's rules. This browser computes it from what a node of the
// pinned service says: with the managed service's copy, that could add code as the network's "own".
import { useState } from 'react'
import { useLocation } from 'wouter'
import type * as api from '../../api/portal'
import { propose } from '../../intents'
import type { PageProps } from '../../network/page'
import { findDuplicate } from '../../network/votes'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { direct } from '../../trust/node'
import { run, type RulesUpgrade } from '../../trust/tasks'
import { useDerived } from '../../ui/derived'
import { Loading, Mark, Notice, Panel, ProblemView, plain } from '../../ui/ui'
import { VoterButton } from '../../network/voter'

function useUpgrade({ n, trust }: PageProps, proposal = '') {
  const key = trust.pin?.key
  return useDerived(
    async () => (key ? run('upgradeRules', { proposal }, direct(n.name, key)) : undefined),
    [n.name, key, proposal],
  )
}

function Changes({ upgrade }: { upgrade: RulesUpgrade }) {
  return (
    <>
      <ul className="stack">
        {upgrade.changes.map(change => (
          <li key={change}>{plain(change)}</li>
        ))}
      </ul>
      {upgrade.refusal && <Notice tone="failed">Do not accept it now: {plain(upgrade.refusal)}.</Notice>}
    </>
  )
}

const computed = <Mark kind="verified" text="computed in this browser, from the constitution that a node has sent" />

// UpgradeOffer prepares the proposal.
export function UpgradeOffer(page: PageProps) {
  const { n } = page
  const { value: upgrade, error } = useUpgrade(page)
  const [signing, setSigning] = useState(false)
  const [, go] = useLocation()
  if (error) return <ProblemView error={error} />
  if (!upgrade) return <Loading what="the new rules" />
  const intent = propose(n.status.appUri, [{ name: 'set_constitution', args: { constitution: upgrade.text } }])
  const show = (p: api.Proposal) => go(`/networks/${n.name}/proposals/${p.proposalId}`)
  const begin = async () => {
    const open = await findDuplicate(n.name, intent.body).catch(() => undefined)
    if (open) show(open)
    else setSigning(true)
  }
  return (
    <Panel title="New rules" actions={computed}>
      <p>This network has the constitution of Synod {upgrade.from}. If the members accept the upgrade:</p>
      <Changes upgrade={upgrade} />
      <div className="row">
        <VoterButton kind="primary" disabled={!!upgrade.refusal} onPress={() => void begin()}>
          Propose the new rules
        </VoterButton>
      </div>
      <SignDialog
        network={n.name}
        title="Propose the new rules"
        open={signing}
        onClose={() => setSigning(false)}
        make={() => toSign('proposal', intent)}
        onDone={r => show(r.body as api.Proposal)}
      />
    </Panel>
  )
}

// UpgradeCheck tells a voter whether a proposal with a constitution is exactly the upgrade.
export function UpgradeCheck({ text, ...page }: PageProps & { text: string }) {
  const { value: upgrade, error } = useUpgrade(page, text)
  if (error)
    return <p className="muted">This browser cannot ask a node whether this is Synod’s upgrade of the rules.</p>
  if (upgrade === undefined) return null
  if (!upgrade) return <p>This is not Synod’s upgrade of the rules. Read the changes of the constitution below.</p>
  return (
    <Panel title="New rules" actions={computed}>
      <p>This proposal is exactly the upgrade from the rules of Synod {upgrade.from} to those of this release:</p>
      <Changes upgrade={upgrade} />
    </Panel>
  )
}
