// A recovery shows only digests. To say what differs, the review needs the rows that the browser knows. It compares
// them with their digests, so wrong or missing rows only cost the member these words.
import type { Anchor } from '../crypto/anchor'
import * as db from '../crypto/db'
import { direct, readJSON } from './node'
import type { Rows, Seen } from './tasks'

// GROUPS has those of founding.VotedGroups in the Go code whose rows a review reads.
const GROUPS = ['constitution', 'members', 'application', 'users', 'rules'] as const

type Group = (typeof GROUPS)[number]

const at = (network: string) => `rows ${network.toLowerCase()}`

export const savedRows = (network: string) => db.draft<Rows>(at(network))

// readRows returns undefined if the node does not show them, or if they are too many for a tunnel.
export async function readRows(network: string, key: string, group: Group): Promise<Rows[string] | undefined> {
  const read = readJSON<{ anchor: Anchor; rows?: object[] }>(direct(network, key), `/node/watch?rows=${group}`)
  const watch = await read.catch(() => undefined)
  return watch && { digest: watch.anchor.tables[group], rows: watch.rows ?? [] }
}

// keepRows asks only for the groups that have changed, and keeps those of the baseline. Among virtual nodes, a change is no doubt.
export async function keepRows(network: string, { anchor, baseline }: Seen = {}): Promise<void> {
  if (!anchor?.hardware) return
  await navigator.locks.request(at(network), async () => {
    const saved = (await savedRows(network)) ?? {}
    const isKept = (g: Group) => !!saved[g] && [anchor.tables[g], baseline?.rules?.[g]].includes(saved[g].digest)
    for (const group of GROUPS.filter(g => !isKept(g))) {
      const shown = await readRows(network, anchor.service_key, group)
      if (!shown) continue
      saved[group] = shown
      await db.putDraft(at(network), saved)
    }
  })
}
