// Where everything is: the sections of the side bar, and their pages.
import type { Network } from '../api/portal'
import { isLedger, lacks } from '../network/kind'
import type { IconName } from '../ui/icons'

// doc is the page of the documentation that explains a place.
export interface Place {
  at: string
  name: string
  icon: IconName
  doc?: string
}

// Section is an entry of a network's side bar. It opens its first page, and the others are tabs there.
// Their addresses are relative to the network.
export interface Section {
  name: string
  pages: [Place, ...Place[]]
}

const overview: Place = { at: '', name: 'Overview', icon: 'overview', doc: 'reference/managed-networks' }
const application: Place = { at: 'app', name: 'Application', icon: 'app', doc: 'develop/javascript' }
const entries: Place = { at: 'entries', name: 'Entries', icon: 'entries', doc: 'operate/portal#use-a-ledger' }

// sectionsOf returns the sections that a network of this kind has.
export const sectionsOf = (n?: Network): Section[] =>
  allSections(n).flatMap(({ name, pages }) => {
    const [first, ...rest] = pages.filter(page => !lacks(n, page.at))
    return first ? [{ name: first === pages[0] ? name : first.name, pages: [first, ...rest] }] : []
  })

function allSections(n?: Network): Section[] {
  const use = isLedger(n) ? entries : application
  return [
    { name: overview.name, pages: [overview] },
    {
      name: use.name,
      pages: [
        use,
        { at: 'console', name: 'Console', icon: 'console', doc: 'operate/portal#call-an-endpoint' },
        { at: 'requests', name: 'Requests', icon: 'requests', doc: 'operate/portal#find-an-error' },
      ],
    },
    {
      name: 'Proposals',
      pages: [{ at: 'proposals', name: 'Proposals', icon: 'proposals', doc: 'govern/vote#vote-in-the-portal' }],
    },
    {
      name: 'Members',
      pages: [
        { at: 'members', name: 'Members', icon: 'members', doc: 'govern/vote#admit-a-member' },
        { at: 'access', name: 'Users and tokens', icon: 'access', doc: 'develop/calling' },
      ],
    },
    {
      name: 'Ledger',
      pages: [
        { at: 'ledger', name: 'Ledger', icon: 'ledger', doc: 'govern/audit' },
        { at: 'tables', name: 'Tables', icon: 'tables', doc: 'operate/portal#browse-public-tables' },
      ],
    },
    { name: 'Trust', pages: [{ at: 'trust', name: 'Trust', icon: 'verify', doc: 'security/threat-model' }] },
    {
      name: 'Monitoring',
      pages: [
        { at: 'metrics', name: 'Metrics', icon: 'metrics', doc: 'operate/monitoring' },
        { at: 'logs', name: 'Logs', icon: 'logs', doc: 'operate/monitoring' },
        { at: 'incidents', name: 'Incidents', icon: 'incidents', doc: 'reference/managed-networks' },
        { at: 'nodes', name: 'Nodes', icon: 'nodes', doc: 'reference/managed-networks' },
      ],
    },
    {
      name: 'Backups',
      pages: [
        { at: 'backups', name: 'Backups', icon: 'backups', doc: 'operate/backup' },
        { at: 'recovery', name: 'Recovery', icon: 'recovery', doc: 'operate/disaster-recovery' },
      ],
    },
    {
      name: 'Settings',
      pages: [
        { at: 'settings', name: 'Settings', icon: 'settings', doc: 'reference/managed-networks' },
        { at: 'upgrades', name: 'Upgrades', icon: 'upgrades', doc: 'operate/upgrade#a-managed-network' },
      ],
    },
  ]
}

// locate returns the page that a path below /networks/NAME belongs to.
export function locate(n: Network | undefined, path: string): { section: Section; page: Place } | undefined {
  const at = path.split('/')[3]?.toLowerCase() ?? ''
  return sectionsOf(n)
    .flatMap(section => section.pages.map(page => ({ section, page })))
    .find(({ page }) => page.at === at)
}

// places are outside of networks. Those that are open need no session.
export const places: (Place & { open?: boolean })[] = [
  { at: '/networks', name: 'Networks', icon: 'networks', doc: 'operate/managed-service' },
  { at: '/alerts', name: 'Alerts', icon: 'alerts', doc: 'operate/monitoring' },
  { at: '/people', name: 'People and access', icon: 'people', doc: 'operate/managed-service#give-people-access' },
  { at: '/activity', name: 'Activity', icon: 'activity', doc: 'operate/managed-service#check-the-audit-log' },
  { at: '/verify', name: 'Verify', icon: 'verify', doc: 'govern/audit', open: true },
  { at: '/keys', name: 'Keys', icon: 'keys', doc: 'govern/keys', open: true },
]

export const addressOf = (network: string, at: string) => `/networks/${encodeURIComponent(network)}${at && `/${at}`}`
