// What needs action on each page of a network, for the side bar and the tabs.
import type { Network } from '../api/portal'
import { attention, quorumLost } from '../network/state'

// tasksAt counts the lines of the overview's to-do list that lead to a page.
export function tasksAt(n: Network | undefined, at: string): number {
  if (!n || !at) return 0
  return attention(n).filter(a => a.tone !== 'stopped' && a.to?.split('?')[0] === `/networks/${n.name}/${at}`).length
}

// isUrgent reports whether a tab also gets an entry in the side bar, so that nobody has to search for it.
export function isUrgent(n: Network | undefined, at: string): boolean {
  if (!n) return false
  if (tasksAt(n, at) > 0) return true
  const running = n.operation?.kind
  if (at === 'recovery') return running === 'recover' || running === 'restore' || !!n.status.waiting || !!quorumLost(n)
  if (at === 'nodes') return !!quorumLost(n)
  if (at === 'upgrades') return running === 'upgrade' || attention(n).some(a => a.kind === 'UpgradeAvailable')
  return false
}
