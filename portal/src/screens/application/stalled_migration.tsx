// The hosts of an attached network call the application's jobs, so the server only sees that a migration stands still.
import type { Network } from '../../api/portal'
import * as commands from '../../commands'
import { attention } from '../../network/state'
import { Cli, Notice, plain } from '../../ui/ui'

export function StalledMigration({ n }: { n: Network }) {
  const task = n.attached && attention(n).find(a => a.kind === 'JobsFailing')
  return (
    task && (
      <Notice tone="attention">
        <p>{plain(task.text)}:</p>
        <Cli line={commands.callJobs(n.status.appUri)} />
      </Notice>
    )
  )
}
