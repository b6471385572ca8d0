// The connection to a ledger with one key, and what the ledger says about itself and that key.
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { call } from '../../call/call'
import { callOnce } from '../../call/once'
import type { Held } from '../../crypto/keys'
import { askToUnlock } from '../../crypto/unlocked'
import { useLocked } from '../../lock/unlock'
import type { PageProps } from '../../network/page'
import { Ledger } from './ledger'

export function useLedger({ n, trust }: PageProps, key?: Held) {
  const id = `${n.name} ${trust.pin?.key} ${key?.memberId}`
  const ledger = useMemo(
    () =>
      new Ledger(
        id,
        c => call(n, c, key),
        c => askToUnlock(key!).then(() => callOnce(n, c, key)),
      ),
    [id, n.status.appUri],
  )
  const locked = useLocked(key)
  const about = useQuery({
    queryKey: ['ledger', id],
    queryFn: ledger.about,
    enabled: !!key && !locked && trust.state !== 'unknown' && !n.refused?.govern,
    refetchInterval: q => !!q.state.error && 5000, // until the ledger opens, or the key gets a role
    retry: false,
    gcTime: 0,
  })
  return { ledger, about, locked }
}
