// A vote can retire the last node with a part of the ledger. As on the command line, that needs an explicit choice.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as api from '../api/portal'
import { Check, Notice } from '../ui/ui'

// removedBy returns the IDs of the nodes that a proposal removes.
function removedBy(proposal: string): unknown[] {
  try {
    const actions: { name?: string; args?: { node_id?: unknown } }[] = JSON.parse(proposal).actions
    return actions.filter(a => a?.name === 'remove_node').map(a => a.args?.node_id)
  } catch {
    return [] // no service runs such a text
  }
}

// lostWith returns the responding nodes among the removed ones that have transactions which no remaining node has.
export function lostWith(nodes: api.NodeStatus[], removed: unknown[]): api.NodeStatus[] {
  const holding = nodes.filter(s => s.health === 'Ok' && s.role !== 'Retired' && !!s.ledgerFrom)
  const kept = Math.min(...holding.filter(s => !removed.includes(s.nodeId)).map(s => s.ledgerFrom!))
  return holding.filter(s => removed.includes(s.nodeId) && s.ledgerFrom! < kept)
}

// useOnlyCopy asks for that choice before a member makes a proposal, or votes for it.
export function useOnlyCopy(network: string, proposal = '') {
  const [chosenFor, setChosenFor] = useState<string>()
  const q = useQuery({
    queryKey: ['network', network.toLowerCase()],
    queryFn: () => api.network(network),
    enabled: false, // the page keeps it up to date
  })
  const lost = lostWith(q.data?.status.nodes ?? [], removedBy(proposal))
  const chosen = chosenFor === proposal
  const choice = lost.length > 0 && (
    <>
      <Notice tone="attention">
        This removes {lost.map(s => `node ${s.ordinal}`).join(' and ')}, and no node that stays has the ledger’s earlier
        transactions. Wait until another node has fetched them.
      </Notice>
      <Check value={chosen} onChange={yes => setChosenFor(yes ? proposal : undefined)}>
        Remove it all the same: I have an archive, or no longer trust the node
      </Check>
    </>
  )
  return { refused: lost.length > 0 && !chosen, choice }
}
