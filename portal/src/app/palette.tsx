// The command palette: networks, their sections, actions, and pasted text.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../api/portal'
import { isLedger } from '../network/kind'
import { Dialog } from '../ui/ui'
import { addressOf, sectionsOf } from './places'
import { pasted } from '../verify/pasted'

interface Item {
  name: string
  hint: string
  act: () => void
}

export function Palette({
  onClose,
  signedIn,
  network,
  only,
}: {
  onClose: () => void
  signedIn: boolean
  network?: string
  only?: boolean
}) {
  const [, go] = useLocation()
  const [q, setQ] = useState('')
  const [at, setAt] = useState(0)
  const { data } = useQuery({ queryKey: ['summary'], queryFn: api.summary, enabled: signedIn })
  const to = (name: string, hint: string, path: string): Item => ({ name, hint, act: () => go(path) })
  const items: Item[] = []
  const typed = q.trim()
  if (typed.startsWith('{') || typed.includes('BEGIN CERTIFICATE')) {
    items.push({
      name: 'Verify the pasted text',
      hint: 'stays in this browser',
      act: () => {
        pasted.text = typed
        go('/verify')
      },
    })
  }
  const here = data?.networks.find(n => n.name.toLowerCase() === network?.toLowerCase())
  if (network && isLedger(here) && /^\d+\.\d+$/.test(typed))
    items.push(to(`Entry ${typed}`, network, `/networks/${network}/entries?entry=${typed}`))
  if (network && /^\d+\.\d+$/.test(typed))
    items.push(to(`Transaction ${typed}`, network, `/networks/${network}/ledger/${typed}`))
  if (network && /^[0-9a-f]{64}$/i.test(typed)) {
    items.push(
      to('Proposal', typed.slice(0, 8), `/networks/${network}/proposals/${typed}`),
      to('Member', typed.slice(0, 8), `/networks/${network}/members#${typed}`),
      to('Node', typed.slice(0, 8), `/networks/${network}/nodes`),
    )
  }
  if (signedIn) {
    items.push(to('Networks', 'all', '/networks'))
    if (data && !data.refused.write) items.push(to('Create a network', 'action', '/new-network'))
    if (!data?.networks[0]?.personal)
      items.push(
        to('Alerts', 'notifications', '/alerts'),
        to('People and access', 'roles, access tokens', '/people'),
        to('Activity', 'audit log', '/activity'),
      )
    for (const n of data?.networks ?? []) items.push(to(n.name, 'network', addressOf(n.name, '')))
    if (network) {
      for (const { name, pages } of sectionsOf(here))
        items.push(
          ...pages.map(p => to(p.name, p.name === name ? network : `${network} · ${name}`, addressOf(network, p.at))),
        )
    }
  }
  items.push(
    to('Verify a receipt', 'no sign-in', '/verify'),
    to('Verify a ledger', 'local files', '/verify/ledger'),
    to('Verify evidence of a node', 'no sign-in', '/verify/evidence'),
    to('Audit a service', 'no sign-in', '/verify/service'),
    to('Keys', 'in this browser', '/keys'),
    to('Preferences', 'appearance, sessions', '/settings'),
  )
  const match = items
    .filter(i => !only || i.hint === 'network' || i.name === 'Networks' || i.name === 'Create a network')
    .filter(
      i =>
        i.name.startsWith('Verify the pasted') ||
        /^\d+\.\d+$|^[0-9a-f]{64}$/i.test(typed) ||
        `${i.name} ${i.hint}`.toLowerCase().includes(typed.toLowerCase()),
    )
  // "Tables" also finds a network that is called timetables, but Enter must open the page of that name.
  const isNamed = (i: Item) => Number(i.name.toLowerCase() === typed.toLowerCase())
  match.sort((a, b) => isNamed(b) - isNamed(a))
  const chosen = Math.min(at, match.length - 1)
  const act = (i: Item | undefined) => {
    onClose()
    i?.act()
  }
  return (
    <Dialog title={only ? 'Switch network' : 'Search'} open onClose={onClose} className="palette">
      <input
        autoFocus
        aria-label={only ? 'Network' : 'Network, section, transaction, certificate or receipt'}
        role="combobox"
        aria-expanded="true"
        aria-controls="palette"
        aria-activedescendant={match[chosen] ? `palette-${chosen}` : undefined}
        value={q}
        onChange={e => {
          setQ(e.target.value)
          setAt(0)
        }}
        onKeyDown={e => {
          if (e.key === 'ArrowDown') setAt(Math.min(chosen + 1, match.length - 1))
          else if (e.key === 'ArrowUp') setAt(Math.max(chosen - 1, 0))
          else if (e.key === 'Enter') act(match[chosen])
          else return
          e.preventDefault()
        }}
      />
      <ul id="palette" role="listbox" aria-label="Results">
        {match.slice(0, 40).map((i, n) => (
          <li key={n} id={`palette-${n}`} role="option" aria-selected={n === chosen} onClick={() => act(i)}>
            <span>{i.name}</span>
            <span className="muted">{i.hint}</span>
          </li>
        ))}
      </ul>
      {!match.length && <p className="muted">No results.</p>}
    </Dialog>
  )
}
