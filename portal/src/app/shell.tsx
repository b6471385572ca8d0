import { useQuery } from '@tanstack/react-query'
import { useEffect, useRef, useState, type ReactNode } from 'react'
import { useLocation } from 'wouter'
import { Button, Dialog, dateTime } from '../ui/ui'
import { Boundary } from './boundary'
import { moveRow, shortcuts, useKeys } from './keys'
import { queries, useLostAt, useOldestData } from '../api/live'
import * as api from '../api/portal'
import { KeyBar } from '../lock/bar'
import { Palette } from './palette'
import { Rail } from './rail'
import { Tabs } from './tabs'

export function Shell({ children, signedIn, shown }: { children: ReactNode; signedIn: boolean; shown?: boolean }) {
  const [path, go] = useLocation()
  const [palette, setPalette] = useState<'' | 'all' | 'networks'>('')
  const [help, setHelp] = useState(false)
  const main = useRef<HTMLElement>(null)
  const name = /^\/networks\/([^/]+)/.exec(path)?.[1]
  const network = name && decodeURIComponent(name)
  const inside = shown ?? signedIn
  const { data } = useQuery({
    queryKey: ['network', network?.toLowerCase()],
    queryFn: () => api.network(network!),
    enabled: !!network && inside,
  })

  // A new page begins at its heading, so that focus is never on nothing.
  const before = useRef(path)
  useEffect(() => {
    if (before.current === path) return
    before.current = path
    const t = setTimeout(() => {
      if (
        document.activeElement &&
        document.activeElement !== document.body &&
        main.current?.contains(document.activeElement)
      )
        return
      ;(main.current?.querySelector<HTMLElement>('h1') ?? main.current)?.focus()
    }, 30)
    return () => clearTimeout(t)
  }, [path])

  useKeys((keys, e) => {
    const inside = (s: string) => go(network ? `/networks/${network}/${s}` : '/networks')
    const walks: Record<string, () => void> = {
      palette: () => setPalette('all'),
      '?': () => setHelp(true),
      'g n': () => go('/networks'),
      'g v': () => go('/verify'),
      'g a': () => go('/activity'),
      'g k': () => go('/keys'),
      'g p': () => inside('proposals'),
      'g l': () => inside('ledger'),
      'g m': () => inside('metrics'),
      j: () => moveRow(1),
      k: () => moveRow(-1),
      r: () => void queries.invalidateQueries(),
      c: () => main.current?.querySelector<HTMLElement>('[data-create]')?.click(),
      '/': () => main.current?.querySelector<HTMLInputElement>('input[type=search]')?.focus(),
      '>': () => main.current?.querySelector<HTMLElement>('details.how > summary')?.click(),
    }
    if (walks[keys]) {
      e.preventDefault()
      walks[keys]()
    }
  })

  return (
    <div className="shell">
      <a
        className="skip"
        href="#main"
        onClick={e => {
          e.preventDefault()
          main.current?.focus()
        }}
      >
        Skip to content
      </a>
      <Rail
        network={network}
        data={data}
        signedIn={inside}
        search={() => setPalette('all')}
        pick={() => setPalette('networks')}
      />
      <div>
        {inside && data && <Tabs n={data} />}
        <KeyBar />
        {signedIn && <OldDataBar />}
        <main id="main" className="page" ref={main} tabIndex={-1}>
          <Boundary path={path}>{children}</Boundary>
        </main>
      </div>
      {palette && (
        <Palette onClose={() => setPalette('')} signedIn={signedIn} network={network} only={palette === 'networks'} />
      )}
      <Dialog title="Keyboard shortcuts" open={help} onClose={() => setHelp(false)}>
        <dl className="facts">
          {shortcuts.map(([k, what]) => (
            <Shortcut key={k} k={k} what={what} />
          ))}
        </dl>
        <p className="small muted">To turn off single-letter shortcuts, open Preferences.</p>
        <div className="row end">
          <Button onPress={() => setHelp(false)}>Close</Button>
        </div>
      </Dialog>
    </div>
  )
}

// OldDataBar covers every read of the page, also those that have no panel of their own.
function OldDataBar() {
  const lost = useLostAt()
  const oldest = useOldestData()
  if (!lost && !oldest) return null
  return (
    <div className={`bar ${lost ? 'lost' : ''}`} role="status">
      {lost
        ? `Connection lost at ${dateTime(lost, 'time')}, reconnecting. The data shown may be old.`
        : `Some data on this page is old, from ${dateTime(oldest, 'time')}. The page keeps trying.`}
    </div>
  )
}

const Shortcut = ({ k, what }: { k: string; what: string }) => (
  <>
    <dt>
      <kbd>{k}</kbd>
    </dt>
    <dd>{what}</dd>
  </>
)
