// Where everything is: the entries of the side bar. An entry is added with the commit that makes
// its page work.
import type { Network } from '../api/portal'
import { isLedger } from '../network/kind'
import type { IconName } from '../ui/icons'

// doc is the page of the documentation that explains a place.
export interface Place {
  at: string
  name: string
  icon: IconName
  doc?: string
  ledger?: boolean // only for ledgers, or only for other networks
}

// groups are a network's pages; at is relative to the network.
const groups: { name: string; places: Place[] }[] = [
  {
    name: '',
    places: [{ at: '', name: 'Overview', icon: 'overview', doc: 'reference/managed-networks' }],
  },
  {
    name: 'Run',
    places: [
      { at: 'app', name: 'Application', icon: 'app', doc: 'develop/javascript', ledger: false },
      { at: 'entries', name: 'Entries', icon: 'entries', doc: 'operate/portal#use-a-ledger', ledger: true },
      { at: 'console', name: 'Console', icon: 'console', doc: 'develop/console' },
      { at: 'requests', name: 'Requests', icon: 'requests', doc: 'develop/console#find-an-error' },
      { at: 'metrics', name: 'Metrics', icon: 'metrics', doc: 'operate/monitoring' },
      { at: 'logs', name: 'Logs', icon: 'logs', doc: 'operate/monitoring' },
    ],
  },
  {
    name: 'Govern',
    places: [
      { at: 'proposals', name: 'Proposals', icon: 'proposals', doc: 'govern/members#propose-and-vote' },
      { at: 'members', name: 'Members', icon: 'members', doc: 'govern/members' },
      { at: 'access', name: 'Users and tokens', icon: 'access', doc: 'govern/members' },
    ],
  },
  {
    name: 'Data',
    places: [
      { at: 'tables', name: 'Tables', icon: 'tables', doc: 'develop/console#browse-public-tables' },
      { at: 'ledger', name: 'Ledger', icon: 'ledger', doc: 'govern/audit' },
      { at: 'backups', name: 'Backups', icon: 'backups', doc: 'operate/backup' },
    ],
  },
  {
    name: 'Operate',
    places: [
      { at: 'nodes', name: 'Nodes', icon: 'nodes', doc: 'reference/managed-networks' },
      { at: 'incidents', name: 'Incidents', icon: 'incidents', doc: 'reference/managed-networks' },
      { at: 'upgrades', name: 'Upgrades', icon: 'upgrades', doc: 'operate/upgrade#a-managed-network' },
      { at: 'recovery', name: 'Recovery', icon: 'recovery', doc: 'operate/disaster-recovery' },
      { at: 'settings', name: 'Settings', icon: 'settings', doc: 'reference/managed-networks' },
    ],
  },
]

// groupsOf returns the pages that a network of this kind has.
export const groupsOf = (n?: Network) =>
  groups.map(g => ({ ...g, places: g.places.filter(p => p.ledger !== !isLedger(n)) }))

// places are outside of networks. Those that are open need no session.
export const places: (Place & { open?: boolean })[] = [
  { at: '/networks', name: 'Networks', icon: 'networks', doc: 'operate/managed-service' },
  { at: '/alerts', name: 'Alerts', icon: 'alerts', doc: 'operate/monitoring' },
  { at: '/people', name: 'People and access', icon: 'people', doc: 'operate/access' },
  { at: '/activity', name: 'Activity', icon: 'activity', doc: 'operate/managed-service' },
  { at: '/verify', name: 'Verify', icon: 'verify', doc: 'govern/audit', open: true },
  { at: '/keys', name: 'Keys', icon: 'keys', doc: 'operate/portal', open: true },
]

export const addressOf = (network: string, at: string) => `/networks/${encodeURIComponent(network)}${at && `/${at}`}`
