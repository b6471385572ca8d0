// Where everything is: the entries of the side bar. An entry is added with the commit that makes
// its page work.
import type { IconName } from '../ui/icons'

// doc is the page of the documentation that explains a place.
export interface Place {
  at: string
  name: string
  icon: IconName
  doc?: string
}

// groups are a network's pages; at is relative to the network.
export const groups: { name: string; places: Place[] }[] = [
  { name: '', places: [{ at: '', name: 'Overview', icon: 'overview', doc: 'managed-networks' }] },
  {
    name: 'Run',
    places: [
      { at: 'app', name: 'Application', icon: 'app', doc: 'develop' },
      { at: 'console', name: 'Console', icon: 'console', doc: 'portal-applications' },
      { at: 'requests', name: 'Requests', icon: 'requests', doc: 'portal-applications#find-an-error' },
      { at: 'metrics', name: 'Metrics', icon: 'metrics', doc: 'observe' },
      { at: 'logs', name: 'Logs', icon: 'logs', doc: 'observe' },
    ],
  },
  {
    name: 'Govern',
    places: [
      { at: 'proposals', name: 'Proposals', icon: 'proposals', doc: 'members#propose-and-vote' },
      { at: 'members', name: 'Members', icon: 'members', doc: 'members' },
      { at: 'access', name: 'Users and tokens', icon: 'access', doc: 'members' },
    ],
  },
  {
    name: 'Data',
    places: [
      { at: 'tables', name: 'Tables', icon: 'tables', doc: 'portal-applications#browse-public-tables' },
      { at: 'ledger', name: 'Ledger', icon: 'ledger', doc: 'audit' },
      { at: 'backups', name: 'Backups', icon: 'backups', doc: 'backups' },
    ],
  },
  {
    name: 'Operate',
    places: [
      { at: 'nodes', name: 'Nodes', icon: 'nodes', doc: 'managed-networks' },
      { at: 'incidents', name: 'Incidents', icon: 'incidents', doc: 'managed-networks' },
      { at: 'upgrades', name: 'Upgrades', icon: 'upgrades', doc: 'managed-networks' },
      { at: 'recovery', name: 'Recovery', icon: 'recovery', doc: 'recover' },
      { at: 'settings', name: 'Settings', icon: 'settings', doc: 'managed-networks' },
    ],
  },
]

// places are outside of networks. Those that are open need no session.
export const places: (Place & { open?: boolean })[] = [
  { at: '/networks', name: 'Networks', icon: 'networks', doc: 'managed-service' },
  { at: '/alerts', name: 'Alerts', icon: 'alerts', doc: 'observe' },
  { at: '/people', name: 'People and access', icon: 'people', doc: 'managed-service#access' },
  { at: '/activity', name: 'Activity', icon: 'activity', doc: 'managed-service' },
  { at: '/verify', name: 'Verify', icon: 'verify', doc: 'audit', open: true },
  { at: '/keys', name: 'Keys', icon: 'keys', doc: 'portal', open: true },
  { at: '/settings', name: 'Settings', icon: 'settings', doc: 'portal', open: true },
]

export const addressOf = (network: string, at: string) => `/networks/${encodeURIComponent(network)}${at && `/${at}`}`
