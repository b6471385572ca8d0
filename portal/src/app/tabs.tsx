// The tabs above a network's page: the other pages of its section.
import { Link, useLocation } from 'wouter'
import type { Network } from '../api/portal'
import { addressOf, locate } from './places'
import { tasksAt } from './tasks'

// Tabs are links, so that each can be sent to a colleague.
export function Tabs({ n }: { n: Network }) {
  const [path] = useLocation()
  const here = locate(n, path)
  if (!here || here.section.pages.length < 2) return null
  return (
    <nav className="tabs" aria-label={`Pages of ${here.section.name}`}>
      {here.section.pages.map(page => {
        const tasks = tasksAt(n, page.at)
        return (
          <Link
            key={page.at}
            href={addressOf(n.name, page.at)}
            aria-current={page === here.page ? 'page' : undefined}
            aria-description={tasks > 0 ? `${tasks} to do` : undefined}
          >
            {page.name}
            <TaskCount tasks={tasks} />
          </Link>
        )
      })}
    </nav>
  )
}

// TaskCount is hidden from screen readers, which get the number as the description of its link.
export const TaskCount = ({ tasks }: { tasks: number }) =>
  tasks > 0 && (
    <span className="count" aria-hidden="true">
      {tasks}
    </span>
  )
