// The anchor of a service: the newest state that this browser has seen. A recovery must contain it.
export interface Digests {
  constitution: string
  members: string
  join_policy: string
  rules: string
  application: string
  users: string
  shares: string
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
}

const seqno = (a: Anchor) => Number(a.committed.split('.')[1])

// replaces says whether a node's anchor takes the place of the kept one. The managed service chooses the
// node, which may lag behind. So an anchor only moves forward, and never from hardware to virtual nodes.
export const replaces = (reported: Anchor, kept: Anchor | undefined, pinnedKey: string) =>
  reported.service_key === pinnedKey &&
  seqno(reported) > (kept ? seqno(kept) : 0) &&
  (!kept?.hardware || reported.hardware)
