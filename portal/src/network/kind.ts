// What depends on the kind of a network, which the managed service reports.
import type { Network } from '../api/portal'

// LEDGER_VERSION is the api-version of each request to a ledger.
export const LEDGER_VERSION = '2026-07-31-preview'

export const isLedger = (n?: Network) => n?.kind === 'ledger'

export const kindOf = (n: Network) => (n.attached ? 'Attached' : isLedger(n) ? `${n.ledgerType} ledger` : 'Application')

export const hasSeats = (n: Network) => !!n.status.nodes?.some(s => s.seat)

const LOOPBACK = /^https:\/\/(localhost|127\.[\d.]+|\[::1\])(:|\/|$)/i

// addressForOthers is for a command that runs on another machine. A server can be attached to a node on its own machine.
export function addressForOthers(n: Network): string | undefined {
  const published = n.attached ? (n.status.nodes ?? []).map(s => s.address && `https://${s.address}`) : []
  return [n.status.appUri, ...published].find(url => url && !LOOPBACK.test(url)) ?? n.status.appUri
}

// lacks reports whether a network has no such page, because others run its nodes, or the portal has no server.
export const lacks = (n: Network | undefined, page: string) =>
  !!n?.attached &&
  (/^(requests|logs|incidents|upgrades)$/.test(page) ||
    (!!n.personal && page === 'settings') ||
    (!n.attached.hasFiles && /^(ledger|tables|backups)$/.test(page)))
