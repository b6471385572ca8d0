// Whether a workload's approval or an owner's grant is in force. The host chooses the ledger that a recovery reads, and can
// leave out a revocation. So each has a permit, a public row that members and their keepers watch.
import { randomHex } from './bytes'

export interface Permitted {
  /** The ID of its permit. */
  permit: string
  /** The presentStart under which it was given. */
  start: string
}

const VOTED = 'public:ccf.gov.synod.permits'
const GIVEN = 'public:synod-permits'

function read<Row>(table: string, key: string | ArrayBuffer): Row | undefined {
  const row = ccf.kv[table].get(typeof key === 'string' ? ccf.strToBuf(key) : key)
  return row && ccf.bufToJsonCompatible(row)
}

const setGiven = (permit: string, isGiven: boolean) =>
  ccf.kv[GIVEN].set(ccf.strToBuf(permit), ccf.jsonCompatibleToBuf(isGiven))

/** The transaction with which the service was founded, or last recovered. No host can repeat a start: a ledger that has one leads to a later one. */
export function presentStart(): string {
  const info = read<{ current_service_create_txid?: string }>('public:ccf.gov.service.info', new ArrayBuffer(8))
  if (!info?.current_service_create_txid) throw new Error('the service does not say when it has started')
  return info.current_service_create_txid
}

/** For a grant. The ID is public, so it names neither the secret nor the workload. */
export function newPermit(): Permitted {
  const permit = `grant/${randomHex(16)}`
  setGiven(permit, true)
  return { permit, start: presentStart() }
}

export function endPermit(grant: Permitted | undefined): void {
  if (grant) setGiven(grant.permit, false)
}

/** A member who has seen the permit end has proposed to end it again, and the vote is open. */
function isSuspended(permit: string): boolean {
  const all = read<{ proposal: string }[]>('public:synod.internal.suspensions', `permit:${permit}`) ?? []
  return all.some(
    ({ proposal }) => read<{ state: string }>('public:ccf.gov.proposals_info', proposal)?.state === 'Open',
  )
}

const seqnoOf = (start: string): number => Number(start.split('.')[1])

/**
 * Only keepers watch all the time, and accept no loss. The persons who approve a restore may never have seen an owner's
 * withdrawal, or the ballot that has decided a revocation.
 */
function outlastsRecoveries({ start }: Permitted): boolean {
  let at = seqnoOf(presentStart())
  while (at > seqnoOf(start)) {
    const signed = read<{ previous: number; by_keepers: boolean }>(
      'public:synod.internal.signed_recoveries',
      String(at),
    )
    if (!signed?.by_keepers) return false
    at = signed.previous
  }
  return at === seqnoOf(start)
}

/** Returns the end of a sentence, or undefined if the approval or the grant is in force. */
export function whyNotInForce(given: Permitted): string | undefined {
  const { permit } = given
  if ((read<boolean>(VOTED, permit) ?? read<boolean>(GIVEN, permit)) !== true || isSuspended(permit)) {
    return `had ended before the recovery (permit ${permit})`
  }
  if (outlastsRecoveries(given)) return undefined
  return 'is from before a recovery that the keepers have not made alone, and was not given again since the recovery'
}

export const isInForce = (given: Permitted): boolean => whyNotInForce(given) === undefined
