// The time in a signed message is always this machine's. The managed service could ask for a later one,
// hold the message back, and submit it when the member has changed their mind.
import { Problem, offset } from '../api/http'
import { duration } from '../ui/format'

const OFFSET_SHOWN = 30 // seconds

// now is in seconds since 1970.
export const now = () => Math.floor(Date.now() / 1000)

// certificateTime is the earlier of both clocks, because nodes refuse a certificate that is not valid yet.
// By a lie, the managed service can only make it end sooner.
export const certificateTime = () => new Date(Date.now() + Math.min(offset, 0))

// clockWarning is empty if the clocks agree.
export function clockWarning(): string {
  const apart = Math.abs(offset) / 1000
  return apart > OFFSET_SHOWN
    ? `The clocks of this machine and of the managed service differ by ${duration(apart)}. The message has this machine’s time: check it before you sign.`
    : ''
}

// timeNeeded returns the later time that a refusal asks for.
export function timeNeeded(e: unknown, createdAt: number): number | undefined {
  const least =
    e instanceof Problem && e.code === 'ProposalCreatedTooLongAgo' ? Number(/ (\d+)$/.exec(e.message)?.[1]) : NaN
  return Number.isSafeInteger(least) && least > createdAt ? least : undefined
}

// sendWithTimeRetry sends a message with its creation time. A service refuses proposals that are older than half
// of its recent ones, as after a long reading. Then sendWithTimeRetry sends it once more, if the present time will do.
export async function sendWithTimeRetry<T>(createdAt: number, send: (createdAt: number) => Promise<T>): Promise<T> {
  try {
    return await send(createdAt)
  } catch (e) {
    const least = timeNeeded(e, createdAt)
    if (!least || least > now()) throw e
    return send(now())
  }
}
