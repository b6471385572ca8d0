// The anchor of a service: the newest state that this browser has seen. A recovery must contain it.
export interface Digests {
  constitution: string
  members: string
  join_policy: string
  rules: string
  application: string
  users: string
  shares: string
  // Missing if the application names no access tables, and in anchors that 0.3.0 or earlier has saved.
  access?: string
}

// Anchor is as in docs/reference/formats/founding.md.
export interface Anchor {
  version: number
  service_key: string
  statement?: string
  since?: number
  committed: string
  hardware: boolean
  tables: Digests
  // Only /node/watch has these, and anchors that 0.5.0 or earlier has saved lack them.
  // The review needs them to count a loss and to verify ballots.
  views?: string[]
  link?: string
  root?: string
  open?: string[]
  before_open?: string
}

const seqno = (a: Anchor) => Number(a.committed.split('.')[1])

// Anchors has one anchor for each identity. The operator announces a new identity, and it may be that of
// the operator's own service. So no identity's anchor takes the place of another's.
export interface Anchors {
  anchor?: Anchor // the last that was kept; stays when the identity changes
  earlierAnchors?: Anchor[] // of other identities
}

const all = (kept: Anchors) => [...(kept.earlierAnchors ?? []), ...(kept.anchor ? [kept.anchor] : [])]

// anchorFor returns the anchor that a recovery of the service with this key must contain. A service that has
// given none may continue the ledger of an earlier one.
export const anchorFor = (kept: Anchors, key: string) => all(kept).find(a => a.service_key === key) ?? kept.anchor

// withAnchor adds a node's anchor, or returns nothing. The managed service chooses the node, which may lag
// behind. So an identity's anchor only moves forward, and none leads from hardware to virtual nodes.
export function withAnchor(kept: Anchors, reported: Anchor, pinnedKey: string): Anchors | undefined {
  const own = all(kept).find(a => a.service_key === pinnedKey)
  const newer = reported.service_key === pinnedKey && seqno(reported) > (own ? seqno(own) : 0)
  if (!newer || (kept.anchor?.hardware && !reported.hardware)) return undefined
  return { anchor: reported, earlierAnchors: all(kept).filter(a => a !== own) }
}
