// The act with which a member ends a ban or a removal in this browser. No vote and no other answer does that.
import { useState } from 'react'
import { liftBan } from '../../trust/seen'
import { Button, Field, ProblemView, plain } from '../../ui/ui'
import type { Finding } from '../../verify/verifier'

export function LiftBans({ network, names, what = 'ban' }: { network: string; names: string[]; what?: string }) {
  const [typed, setTyped] = useState('')
  const [lifted, setLifted] = useState<string>()
  const [error, setError] = useState<unknown>()
  const name = typed.trim()
  const lift = () => liftBan(network, name).then(() => setLifted(name), setError)
  return (
    <details>
      <summary>Lift a {what} in this browser</summary>
      <p className="prose">Do this only if the other members have told you that they allow the value again.</p>
      {names.map(each => (
        <p key={each} className="comparison">
          <code>{plain(each)}</code>
        </p>
      ))}
      <Field label={`The ${what} to lift, as it is written above`} value={typed} onChange={setTyped} />
      {error !== undefined && <ProblemView error={error} />}
      <Button danger disabled={!names.includes(name) || name === lifted} onPress={() => void lift()}>
        {name === lifted ? 'Lifted' : `Lift this ${what}`}
      </Button>
    </details>
  )
}

// LiftRemovals shows nothing unless a member, a user or a role would return.
export function LiftRemovals({ network, doubts = [] }: { network: string; doubts?: Finding[] }) {
  const names = doubts.flatMap(d => d.bans ?? [])
  return names.length ? <LiftBans network={network} names={names} what="removal" /> : null
}
