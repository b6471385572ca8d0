// The side bar: a network's pages in groups, or the places outside of networks.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link, useLocation } from 'wouter'
import { nameOf } from '../api/people'
import * as api from '../api/portal'
import { attention } from '../network/state'
import { plain } from '../ui/format'
import { Icon, Logo } from '../ui/icons'
import { Menu } from '../ui/menu'
import { useOpenVotes } from './open_votes'
import { addressOf, groupsOf, places, type Place } from './places'
import { signOut } from './sign_out'

export function Rail({
  network,
  signedIn,
  search,
  pick,
}: {
  network?: string
  signedIn: boolean
  search: () => void
  pick: () => void
}) {
  const [path] = useLocation()
  const [open, setOpen] = useState(false)
  useEffect(() => setOpen(false), [path])
  const { data } = useQuery({
    queryKey: ['network', network?.toLowerCase()],
    queryFn: () => api.network(network!),
    enabled: !!network && signedIn,
  })
  const groups = groupsOf(data)
  const elsewhere = places.filter(p => signedIn || p.open)
  const at = path.toLowerCase()
  const entry = (p: Place, href: string, exact?: boolean) => (
    <Entry
      key={href}
      place={p}
      href={href}
      data={data}
      here={at === href.toLowerCase() || (!exact && at.startsWith(`${href.toLowerCase()}/`))}
    />
  )
  const inside = groups
    .flatMap(g => g.places)
    .find(p => network && p.at && at.startsWith(addressOf(network, p.at).toLowerCase()))
  const doc = (inside ?? (network ? groups[0]!.places[0] : places.find(p => at.startsWith(p.at))))?.doc
  return (
    <div className={`rail ${open ? 'open' : ''}`}>
      <div className="top">
        <div className="brand-row">
          <Link href="/" className="brand">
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
        {network && signedIn ? (
          groups.map((g, i) => (
            <div key={i} role={g.name ? 'group' : undefined} aria-labelledby={g.name ? `group-${i}` : undefined}>
              {g.name && (
                <p className="heading" id={`group-${i}`}>
                  {g.name}
                </p>
              )}
              <ul>{g.places.map(p => entry(p, addressOf(network, p.at), p.at === ''))}</ul>
            </div>
          ))
        ) : (
          <ul>{elsewhere.map(p => entry(p, p.at))}</ul>
        )}
      </nav>
      <Account signedIn={signedIn} elsewhere={network && signedIn ? elsewhere : []} doc={doc} />
    </div>
  )
}

// Account is the menu at the foot: the places that the side bar does not list, and what belongs to the user.
function Account({ signedIn, elsewhere, doc }: { signedIn: boolean; elsewhere: Place[]; doc?: string }) {
  const session = useQuery({ queryKey: ['session'], queryFn: api.session, enabled: false }).data // from the page's cache: this sends no request
  const [error, setError] = useState<Error>()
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
          signedIn ? [{ name: 'Sign out', icon: 'signOut', act: () => void signOut().catch(setError) }] : [],
        ]}
      >
        <Icon name="people" />
        <span className="name">
          {session?.who && <span className="sr">Signed in as </span>}
          <b className="clip" title={session?.who}>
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
  const { data } = useQuery({
    queryKey: ['network', network.toLowerCase(), 'evidence format'],
    queryFn: () => api.node<{ format?: string }>(network, 'node/quotes/self'),
    staleTime: 60e3,
    meta: { aside: true },
    retry: false,
  })
  const virtual = data && data.body.format === 'Insecure_Virtual'
  return (
    <button type="button" className="switch" onClick={pick} aria-haspopup="dialog">
      <span className="name">
        <span className="sr">Switch network. This is </span>
        <b className="clip">{network}</b>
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

// Entry is a link of the side bar. Of a network's page, it counts what needs action there.
function Entry({ place, href, here, data }: { place: Place; href: string; here: boolean; data?: api.Network }) {
  const at = `/networks/${data?.name}/${place.at}`
  const tasks =
    data && place.at ? attention(data).filter(a => a.tone !== 'stopped' && a.to?.split('?')[0] === at).length : 0
  const n = Math.max(tasks, useOpenVotes(place.at === 'proposals' ? data : undefined))
  return (
    <li>
      <Link href={href} aria-current={here ? 'page' : undefined} aria-description={n > 0 ? `${n} to do` : undefined}>
        <Icon name={place.icon} />
        {place.name}
        {n > 0 && (
          <span className="count" aria-hidden="true">
            {n}
          </span>
        )}
      </Link>
    </li>
  )
}
