// A list of links beside what they show, and the parameters of the address that they set.
import { useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import { Search } from './controls'
import { plain } from './format'

interface Item {
  name: string
  method?: string
  group: string
  href: string
  current: boolean
}

export function Picker({ label, items }: { label: string; items: Item[] }) {
  const [filter, setFilter] = useState('')
  const found = items.filter(i => `${i.method ?? ''} ${i.name}`.toLowerCase().includes(filter.toLowerCase()))
  return (
    <div className="panel picker">
      <Search label={`Filter ${label.toLowerCase()}`} value={filter} onChange={setFilter} />
      <nav aria-label={label}>
        {[...new Set(found.map(i => i.group))].map(group => (
          <div key={group}>
            <h2>{group}</h2>
            {found
              .filter(i => i.group === group)
              .map(i => (
                <Link key={i.href} href={i.href} title={i.name} aria-current={i.current || undefined}>
                  {i.method && <span className="method">{i.method}</span>} <span className="clip">{plain(i.name)}</span>
                </Link>
              ))}
          </div>
        ))}
        {!found.length && (
          <p className="muted blank slim">{filter ? 'Nothing matches.' : `No ${label.toLowerCase()}.`}</p>
        )}
      </nav>
    </div>
  )
}

// useParameters reads and changes the query of the address. An empty value removes its parameter.
export function useParameters() {
  const [path, go] = useLocation()
  useSearch() // follows changes; its value is decoded once already, which would spoil a % in a value
  const now = Object.fromEntries(new URLSearchParams(location.search))
  const href = (changes: Record<string, string>) =>
    `${path}?${new URLSearchParams(Object.entries({ ...now, ...changes }).filter(([, v]) => v))}`
  return { now, href, set: (changes: Record<string, string>) => go(href(changes), { replace: true }) }
}
