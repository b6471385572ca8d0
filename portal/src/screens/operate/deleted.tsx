// The page at the address of a deleted network: its backups, from which it can come back.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'wouter'
import * as api from '../../api/portal'
import { networkOf, removeBackup } from '../../intents'
import { Act } from '../../network/act'
import { Badge, Button, Loading, Name, Panel, ProblemView, Title } from '../../ui/ui'
import { BackupLoss } from './backup_deletion'
import { BackupTable } from './backup_table'
import { UndeleteDialog } from './restore'

export function Deleted({ name }: { name: string }) {
  const q = useQuery({ queryKey: ['summary', 'deleted', name.toLowerCase()], queryFn: () => api.orphanedBackups(name) })
  const [restoring, setRestoring] = useState<api.Backup>()
  const all = q.data ?? []
  const actions = (b: api.Backup) => (
    <>
      {!b.networkAttached && <Button onPress={() => setRestoring(b)}>Restore</Button>}
      <Act
        danger
        stay
        intent={removeBackup(networkOf(b), b)}
        type={name}
        confirm={<BackupLoss going={[b]} all={all} />}
      >
        Delete
      </Act>
    </>
  )
  return (
    <>
      <Title
        crumb={<Link href="/networks">Networks</Link>}
        state={all.length > 0 && <Badge tone="stopped">Deleted</Badge>}
      >
        <Name>{name}</Name>
      </Title>
      <p>
        No network has this name. If it was deleted, <Link href="/activity">Activity</Link> shows by whom.
      </p>
      {q.isLoading && <Loading what="its backups" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {all.length > 0 && (
        <Panel flush title="Backups">
          <BackupTable backups={all} actions={actions} actionsWidth={200} />
        </Panel>
      )}
      {restoring && <UndeleteDialog b={restoring} onClose={() => setRestoring(undefined)} />}
    </>
  )
}
