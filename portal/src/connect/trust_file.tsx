// The button that saves this browser's trust file for clients.
import { useMutation } from '@tanstack/react-query'
import * as api from '../api/portal'
import { unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import type { PageProps } from '../network/page'
import { ownTrustFile } from '../network/trust'
import { refresh } from '../trust/file'
import { run } from '../trust/tasks'
import { Button, Notice, download, plain } from '../ui/ui'

// saveForClients brings the file up to date, because a key that was just replaced could still be in it, and adds the
// keys from before a recovery. If that fails, it saves the file as it is, and throws.
async function saveForClients(n: api.Network, trustFile: string) {
  let file = trustFile
  try {
    await refresh(n.name, !n.refused?.govern)
    file = ownTrustFile(await db.pin(n.name))?.file ?? file
    const { recovery_count } = (await api.node<{ recovery_count: number }>(n.name, 'node/network')).body
    if (recovery_count > 0)
      file = await run('addEarlierKeys', { trustFile: file, record: await api.auditRecord(n.status.appUri ?? '') })
  } finally {
    download('trust.json', unbase64(file), 'application/json')
  }
}

// useTrustFileDownload returns the button, and the warning to show if the saved file is incomplete.
export function useTrustFileDownload({ n, trust }: PageProps) {
  const own = ownTrustFile(trust.pin)
  const saving = useMutation({ mutationFn: (file: string) => saveForClients(n, file) })
  const why = !own && n.refused?.govern ? 'With your role, import a member’s file under Trust first.' : undefined
  return {
    button: (
      <Button why={why} disabled={!own || saving.isPending} onPress={() => saving.mutate(own!.file)}>
        Download trust.json
      </Button>
    ),
    warning: saving.error && (
      <Notice tone="attention">
        The saved file may be outdated, or may not verify receipts from before a recovery. {plain(saving.error.message)}
      </Notice>
    ),
  }
}
