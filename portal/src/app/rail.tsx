// The side bar: a network's sections, or the places outside of networks.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link, useLocation } from 'wouter'
import { issuerIsHere, nameOf, ways } from '../api/people'
import * as api from '../api/portal'
import { useVirtual } from '../network/virtual'
import { plain } from '../ui/format'
import { Icon, Logo } from '../ui/icons'
import { Menu } from '../ui/menu'
import { useOpenVotes } from './open_votes'
import { addressOf, locate, places, sectionsOf, type Place, type Section } from './places'
import { signOut, switchAccount } from './sign_out'
import { TaskCount } from './tabs'
import { isUrgent, tasksAt } from './tasks'

// useSession reads the page's cache, and sends no request.
const useSession = () => useQuery({ queryKey: ['session'], queryFn: api.session, enabled: false }).data

export function Rail({
  network,
  data,
  signedIn,
  search,
  pick,
}: {
  network?: string
  data?: api.Network
  signedIn: boolean
  search: () => void
  pick: () => void
}) {
  const [path] = useLocation()
  const [open, setOpen] = useState(false)
  useEffect(() => setOpen(false), [path])
  const personal = useSession()?.personal
  const elsewhere = places.filter(p => p.open || (signedIn && (!personal || p.at === '/networks')))
  // Until the network is read, it is not known whether it has an application or entries.
  const sections = sectionsOf(data).filter(s => data || s.pages[0].at !== 'app')
  const here = network ? locate(data, path)?.page : places.find(p => `${path.toLowerCase()}/`.startsWith(`${p.at}/`))
  return (
    <div className={`rail ${open ? 'open' : ''}`}>
      <div className="top">
        <div className="brand-row">
          <Link href="/" className="brand" translate="no">
            <Logo />
            Synod
          </Link>
          {signedIn && (
            <button type="button" className="icon-only" aria-label="Search" title="Search (Ctrl+K)" onClick={search}>
              <Icon name="search" />
            </button>
          )}
        </div>
        {network && signedIn && <Switch network={network} pick={pick} />}
        <button type="button" className="menu" aria-expanded={open} onClick={() => setOpen(!open)}>
          <Icon name={open ? 'close' : 'menu'} />
          Menu
        </button>
      </div>
      <nav aria-label="Sections">
        <ul>
          {network && signedIn
            ? sections.map(s => <SectionEntry key={s.name} section={s} network={network} data={data} at={here?.at} />)
            : elsewhere.map(p => (
                <li key={p.at}>
                  <Entry place={p} href={p.at} current={p === here ? 'page' : undefined} />
                </li>
              ))}
        </ul>
      </nav>
      <Account signedIn={signedIn} elsewhere={network && signedIn ? elsewhere : []} doc={here?.doc} />
    </div>
  )
}

// Account is the menu at the foot: the places that the side bar does not list, and what belongs to the user.
function Account({ signedIn, elsewhere, doc }: { signedIn: boolean; elsewhere: Place[]; doc?: string }) {
  const session = useSession()
  const [error, setError] = useState<Error>()
  const hasAccount = signedIn && !!session?.who?.startsWith('oidc:')
  const offered = useQuery({ queryKey: ['ways'], queryFn: ways, enabled: hasAccount, meta: { aside: true } }).data
  const maySwitch = hasAccount && issuerIsHere(offered)
  return (
    <div className="foot">
      {error && (
        <p className="small error" role="alert">
          You are still signed in. {error.message}
        </p>
      )}
      <Menu
        groups={[
          elsewhere,
          [
            { at: '/settings', name: 'Preferences', icon: 'preferences' },
            { at: `/docs${doc ? `/${doc}` : ''}`, name: 'Documentation', icon: 'docs' },
          ],
          maySwitch
            ? [{ name: 'Switch account', icon: 'people', act: () => void switchAccount().catch(setError) }]
            : [],
          signedIn && !session?.personal
            ? [{ name: 'Sign out', icon: 'signOut', act: () => void signOut().catch(setError) }]
            : [],
        ]}
      >
        <Icon name="people" />
        <span className="name">
          {session?.who && <span className="sr">Signed in as </span>}
          <b className="clip" title={session?.who} translate={session?.who ? 'no' : 'yes'}>
            {session?.who ? plain(session.name || nameOf(session.who)) : 'More'}
          </b>
          <span className="small muted clip" title={session?.version}>
            {session?.version}
          </span>
        </span>
        <Icon name="switch" />
      </Menu>
    </div>
  )
}

// Switch names the network and its kind, and leads to another one.
function Switch({ network, pick }: { network: string; pick: () => void }) {
  const virtual = useVirtual(network).data
  return (
    <button type="button" className="switch" onClick={pick} aria-haspopup="dialog">
      <span className="name">
        <span className="sr">Switch network. This is </span>
        <b className="clip" translate="no">
          {network}
        </b>
        {virtual && (
          <span
            className="small muted clip"
            title="Virtual nodes, for development only: the operator of the machine can read the data of this network."
          >
            Virtual, for development
          </span>
        )}
      </span>
      <Icon name="switch" />
    </button>
  )
}

// SectionEntry leads to a section's first page, and lists its urgent tabs below. at is the page that is shown.
function SectionEntry({
  section,
  network,
  data,
  at,
}: {
  section: Section
  network: string
  data?: api.Network
  at?: string
}) {
  const [first, ...tabs] = section.pages
  const votes = useOpenVotes(first.at === 'proposals' ? data : undefined)
  const urgent = tabs.filter(p => isUrgent(data, p.at))
  const inTab = tabs.some(p => p.at === at) ? 'true' : undefined
  return (
    <li>
      <Entry
        place={{ ...first, name: section.name }}
        href={addressOf(network, first.at)}
        current={first.at === at ? 'page' : inTab}
        tasks={Math.max(tasksAt(data, first.at), votes)}
        contents={tabs.length > 0 ? section.pages.map(p => p.name).join(', ') : undefined}
      />
      {urgent.length > 0 && (
        <ul>
          {urgent.map(p => (
            <li key={p.at}>
              <Entry place={p} href={addressOf(network, p.at)} tasks={tasksAt(data, p.at)} />
            </li>
          ))}
        </ul>
      )}
    </li>
  )
}

interface EntryProps {
  place: Place
  href: string
  current?: 'page' | 'true'
  tasks?: number
  contents?: string // the names of a section's pages
}

function Entry({ place, href, current, tasks = 0, contents }: EntryProps) {
  const description = [tasks > 0 && `${tasks} to do`, contents].filter(Boolean).join('. ')
  return (
    <Link href={href} title={contents} aria-current={current} aria-description={description || undefined}>
      <Icon name={place.icon} />
      {place.name}
      <TaskCount tasks={tasks} />
    </Link>
  )
}
