// The side bar: a network's pages in groups, or the places outside of networks.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link, useLocation } from 'wouter'
import { nameOf } from '../api/people'
import * as api from '../api/portal'
import { attention } from '../network/state'
import { Icon, Logo } from '../ui/icons'
import { useOpenVotes } from './open_votes'
import { addressOf, groups, places, type Place } from './places'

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
  const session = useQuery({ queryKey: ['session'], queryFn: api.session, enabled: false }).data // from the page's cache: this sends no request
  const elsewhere = places.filter(p => signedIn || p.open)
  const at = path.toLowerCase()
  const entry = (p: Place, href: string, exact?: boolean) => (
    <Entry
      key={href}
      place={p}
      href={href}
      network={network}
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
      <div className="foot small">
        {session?.who && (
          <p className="who">
            <Icon name="people" />
            <Link href="/settings" className="clip" title={`Signed in as ${session.who}`}>
              <span className="sr">Signed in as </span>
              {session.name ?? nameOf(session.who)}
            </Link>
          </p>
        )}
        <nav className="links" aria-label="Elsewhere">
          {network &&
            signedIn &&
            elsewhere
              .filter(p => p.at !== '/networks')
              .map(p => (
                <Link key={p.at} href={p.at}>
                  {p.name}
                </Link>
              ))}
          <Link href={`/docs${doc ? `/${doc}` : ''}`}>Documentation</Link>
        </nav>
        {session?.version && (
          <p className="links muted">
            <span className="clip" title={session.version}>
              {session.version}
            </span>
          </p>
        )}
      </div>
    </div>
  )
}

// Switch names the network and its kind, and leads to another one.
function Switch({ network, pick }: { network: string; pick: () => void }) {
  const { data } = useQuery({
    queryKey: ['network', network.toLowerCase(), 'evidence format'],
    queryFn: () => api.node<{ format?: string }>(network, 'node/quotes/self'),
    staleTime: 60e3,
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
function Entry({ place, href, here, network }: { place: Place; href: string; here: boolean; network?: string }) {
  const { data } = useQuery({
    queryKey: ['network', network?.toLowerCase()],
    queryFn: () => api.network(network!),
    enabled: !!network && place.at !== '',
  })
  const at = `/networks/${data?.name}/${place.at}`
  const tasks = data && place.at ? attention(data).filter(a => a.tone !== 'stopped' && a.to === at).length : 0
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
