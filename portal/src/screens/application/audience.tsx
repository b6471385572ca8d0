// The proposal that gives a token issuer the audience that it lacks.
import { useState } from 'react'
import type { Issuer } from '../../api/issuers'
import type { Action } from '../../intents'
import { VoterButton } from '../../network/voter'
import { Field } from '../../ui/ui'

// setAudience repeats the issuer's other settings, because the action replaces them. The keys stay.
export const setAudience = (name: string, issuer: Issuer, audience: string): Action => ({
  name: 'set_jwt_issuer',
  args: {
    issuer: name,
    audiences: [audience.trim()],
    auto_refresh: issuer.autoRefresh,
    ...(issuer.caCertBundleName ? { ca_cert_bundle_name: issuer.caCertBundleName } : {}),
  },
})

export function MissingAudience(p: { name: string; issuer: Issuer; onPropose: (action: Action) => void }) {
  const [audience, setText] = useState('')
  return (
    <div className="tight">
      <p className="small error">Its tokens for other applications count too, until members set an audience.</p>
      <Field label="Audience" value={audience} onChange={setText} hint="The claim aud of your application’s tokens" />
      <div className="row">
        <VoterButton disabled={!audience.trim()} onPress={() => p.onPropose(setAudience(p.name, p.issuer, audience))}>
          Propose this audience
        </VoterButton>
      </div>
    </div>
  )
}
