// The content of a message that is about to be signed, and reasons to hesitate.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import { offset } from '../api/http'
import { Cli, Facts, Hash, dateTime } from '../ui/ui'
import { kinds } from '../words'
import type { Prepared } from './sign_message'
import { openAlike } from './votes'

const OFFSET_SHOWN = 30_000 // milliseconds

export function SignContent({
  network,
  prepared,
  onLeave,
}: {
  network: string
  prepared: Prepared
  onLeave: () => void
}) {
  const { what, createdAt, digest } = prepared
  const text = new TextDecoder().decode(what.payload)
  const alike = useQuery({
    queryKey: ['network', network.toLowerCase(), 'alike', digest],
    enabled: what.kind === 'proposal',
    queryFn: async () => (await openAlike(network, JSON.parse(text))) ?? null,
  })
  return (
    <>
      <Facts
        rows={[
          ['Message', kinds[what.kind]],
          ['Signed at', dateTime(createdAt * 1000)],
          ['Digest', <Hash value={digest} label="the digest" />],
        ]}
      />
      <details>
        <summary>Content, and the same on the command line</summary>
        <div className="stack">
          <pre>{text.slice(0, 3000) || '(empty: the header says everything)'}</pre>
          <Cli line={what.cli} />
        </div>
      </details>
      {Math.abs(offset) > OFFSET_SHOWN && (
        <p className="s-attention">
          The clocks of this machine and of the managed service differ by {Math.round(Math.abs(offset) / 1000)} s. The
          message has the time of the managed service.
        </p>
      )}
      {alike.data && (
        <p className="s-attention">
          An open proposal has the same actions. Votes count for one proposal only:{' '}
          <Link href={`/networks/${network}/proposals/${alike.data.proposalId}`} onClick={onLeave}>
            review and vote
          </Link>{' '}
          there instead.
        </p>
      )}
    </>
  )
}
