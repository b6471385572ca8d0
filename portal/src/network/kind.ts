// What depends on the kind of a network, which the managed service reports.
import type { Network } from '../api/portal'

// LEDGER_VERSION is the api-version of each request to a ledger.
export const LEDGER_VERSION = '2026-07-31-preview'

export const isLedger = (n?: Network) => n?.kind === 'ledger'

export const kindOf = (n: Network) => (isLedger(n) ? `${n.ledgerType} ledger` : 'Application')

// lacks reports whether a network has no such page, because others run its nodes.
export const lacks = (n: Network | undefined, page: string) =>
  !!n?.attached &&
  (/^(requests|logs|incidents|upgrades)$/.test(page) ||
    (!n.attached.hasFiles && /^(ledger|tables|backups)$/.test(page)))
