// The button that saves this browser's trust file for clients.
import { useMutation } from '@tanstack/react-query'
import * as api from '../api/portal'
import { unbase64 } from '../crypto/bytes'
import type { PageProps } from '../network/page'
import { ownTrustFile } from '../network/trust'
import { run } from '../trust/tasks'
import { Button, Notice, download, plain } from '../ui/ui'

// saveForClients adds the keys from before a recovery. If that fails, it saves the file without them, and throws.
async function saveForClients(n: api.Network, trustFile: string) {
  let file = trustFile
  try {
    const { recovery_count } = (await api.node<{ recovery_count: number }>(n.name, 'node/network')).body
    if (recovery_count > 0)
      file = await run('addEarlierKeys', { trustFile, record: await api.auditRecord(n.status.appUri ?? '') })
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
        The saved file may not verify receipts from before a recovery. {plain(saving.error.message)}
      </Notice>
    ),
  }
}
