// Whether a key that is not the pinned one comes from a recovery, and whether this browser can follow it.
import { useQuery } from '@tanstack/react-query'
import type * as db from '../crypto/db'
import { firstCertificate } from '../crypto/pem'
import type { PageProps } from '../network/page'
import { outage } from '../network/state'
import type { RecoveryVerdict } from '../verify/verifier'
import { followTo } from './file'
import { knownOf } from './known'
import { relayed } from './node'
import { savedRows } from './rows'
import { ranOnHardware } from './seen'
import { run } from './tasks'

const EVERY = 3000 // milliseconds
const WITH_ROWS = 60_000 // for changed tables on hardware, the browser reads their rows

// Reviewed keeps a review together with its input, since the managed service can report another key at any time.
export interface Reviewed extends RecoveryVerdict {
  pinned: string // the key that was pinned
  certificate: string // of the recovered service
  policy?: string // the member's file, or else the trust file
}

// review returns null if the service is no recovery of the pinned one.
export async function review(pin: db.Pin, reported: string, chosen?: string): Promise<Reviewed | null> {
  const certificate = firstCertificate(reported)
  const policy = chosen ?? pin.trustFile?.file
  const input = { service: certificate, known: await knownOf(pin), rows: await savedRows(pin.network), policy }
  const verdict = await run('review', input, relayed(pin.network))
  return verdict.recovery ? { ...verdict, pinned: pin.key, certificate, policy } : null
}

// canApprove also needs a trust file from a node. Without one, this browser could not sign the succession.
export const canApprove = (reviewed?: Reviewed | null, pin?: db.Pin): boolean =>
  !!reviewed?.proof && !!pin?.trustFile && !pin.trustFile.relayed

const polled = { meta: { signed: true }, retry: false, gcTime: 0, refetchInterval: EVERY }

export const useReview = ({ n, trust }: PageProps, policy?: string) =>
  useQuery({
    ...polled,
    refetchInterval: q => (q.state.data?.changed?.length && ranOnHardware(trust.pin!) ? WITH_ROWS : EVERY),
    queryKey: ['review', trust.pin?.network, trust.pin?.key, trust.current, policy],
    queryFn: () => review(trust.pin!, n.status.serviceCertificate!, policy),
  })

// useChange pins the new key as soon as members have signed it. isRecovery only chooses the words: the managed
// service could feign a recovery, so the key is trusted no more for it.
export function useChange(p: PageProps) {
  const { n, trust } = p
  const follow = useQuery({
    ...polled,
    queryKey: ['follow', trust.pin?.network, trust.pin?.key, trust.current],
    queryFn: () => followTo(n.name, trust.current!),
  })
  const { data, isFetched } = useReview(p)
  const announced = !!n.status.waiting || !!outage(n) || ['recover', 'restore'].includes(n.operation?.kind ?? '')
  return {
    loading: !follow.isFetched || !isFetched || !!follow.data?.trusted,
    followed: follow.data,
    error: follow.error,
    review: data,
    // While its nodes start, a recovery cannot be reviewed.
    isRecovery: data === undefined ? announced : data !== null && data.refusal?.kind !== 'evidence',
    lost: follow.data?.refusal?.reason === 'floor' || !!data?.lost,
  }
}
