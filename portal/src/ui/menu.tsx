// A menu button, as in the ARIA Authoring Practices. The browser's popover closes it on Escape and on a click elsewhere.
import { useId, useRef, useState, type KeyboardEvent, type ReactNode } from 'react'
import { Link } from 'wouter'
import { Icon, type IconName } from './icons'

export type MenuItem = { name: string; icon: IconName } & ({ at: string } | { act: () => void })

// itemAfter returns the position of the item that a key moves the focus to.
function itemAfter(key: string, at: number, names: string[]): number | undefined {
  const following = names.map((_, i) => (at + 1 + i) % names.length)
  if (key.length === 1) return following.find(i => names[i]!.toLowerCase().startsWith(key.toLowerCase()))
  return { ArrowDown: following[0], ArrowUp: following.at(-2), Home: 0, End: names.length - 1 }[key]
}

export function Menu({ groups, children }: { groups: MenuItem[][]; children: ReactNode }) {
  const id = useId()
  const list = useRef<HTMLDivElement>(null)
  const [open, setOpen] = useState(false)
  const items = () => [...list.current!.querySelectorAll<HTMLElement>('[role=menuitem]')]
  const close = () => list.current!.hidePopover()
  const show = (at: number) => {
    list.current!.showPopover()
    items().at(at)!.focus()
  }
  const move = (e: KeyboardEvent) => {
    if (e.ctrlKey || e.metaKey || e.altKey) return
    if (e.key === 'Tab') return close()
    const item = e.target as HTMLElement
    const next = itemAfter(
      e.key,
      items().indexOf(item),
      groups.flat().map(i => i.name),
    )
    if (e.key === ' ') item.click()
    else if (next !== undefined) items()[next]!.focus()
    else return
    e.preventDefault()
  }
  return (
    <>
      <button
        type="button"
        id={`${id}button`}
        popoverTarget={id}
        aria-haspopup="menu"
        aria-expanded={open}
        onClick={e => {
          if (list.current!.matches(':popover-open')) return
          e.preventDefault()
          show(0)
        }}
        onKeyDown={e => {
          if (e.key !== 'ArrowDown' && e.key !== 'ArrowUp') return
          e.preventDefault()
          show(e.key === 'ArrowUp' ? -1 : 0)
        }}
      >
        {children}
      </button>
      <div
        id={id}
        ref={list}
        popover="auto"
        role="menu"
        aria-labelledby={`${id}button`}
        onToggle={e => setOpen(e.newState === 'open')}
        onKeyDown={move}
        onClick={close}
      >
        {groups
          .filter(g => g.length)
          .map((group, n) => [
            n > 0 && <hr key="line" />,
            group.map(i =>
              'at' in i ? (
                <Link key={i.name} role="menuitem" tabIndex={-1} href={i.at}>
                  <Icon name={i.icon} />
                  {i.name}
                </Link>
              ) : (
                <button key={i.name} type="button" role="menuitem" tabIndex={-1} onClick={i.act}>
                  <Icon name={i.icon} />
                  {i.name}
                </button>
              ),
            ),
          ])}
      </div>
    </>
  )
}
