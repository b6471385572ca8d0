// Whether the member has rebuilt a proposal's source. No response of the managed service can say so.
import { useState } from 'react'
import * as commands from '../commands'
import { hex } from '../crypto/bytes'
import { useDerived } from '../ui/derived'
import { Cli, Field, Notice } from '../ui/ui'
import { modulesCode, proposalCode, type Texts } from './source'

export interface Submitted {
  id: string
  url?: string // of the network
  text: string
}

const CODES_MAX = 200 // that this browser remembers

// The challenge is in no request, so only this member's own command gives a matching code.
function ownChallenge(): string {
  const challenge = localStorage.getItem('source-challenge') ?? hex(crypto.getRandomValues(new Uint8Array(12)))
  localStorage.setItem('source-challenge', challenge)
  return challenge
}

const keptCodes = () => localStorage.getItem('source-codes')?.split(' ') ?? []

// now has the present modules, if the difference rests on the source that they state.
export function SourceCheck({ proposal, now, next }: { proposal: Submitted; now?: Texts; next: Texts }) {
  const [challenge] = useState(ownChallenge)
  const [kept, setKept] = useState(keptCodes)
  const [typed, setTyped] = useState('')
  const codes = useDerived(
    async () => ({
      proposal: await proposalCode(challenge, proposal.text),
      next: await modulesCode(challenge, next),
      now: now && (await modulesCode(challenge, now)),
    }),
    [challenge, proposal.text, now, next],
  ).value
  const verified = !!codes && kept.includes(codes.proposal)
  const doubtful = !!codes?.now && !kept.includes(codes.now)
  const enter = (text: string) => {
    // With the proposal's modules, so that they count as verified when the next one is compared with them.
    const found = codes && text.includes(codes.proposal) ? [codes.proposal, codes.next] : []
    if (codes?.now && text.includes(codes.now)) found.push(codes.now)
    localStorage.setItem('source-codes', [...found, ...keptCodes()].slice(0, CODES_MAX).join(' '))
    setKept(keptCodes())
    setTyped(found.length ? '' : text)
  }
  return (
    <>
      {verified ? (
        <Notice tone="healthy">
          <b>Source verified</b>
          <p>Your checkout builds to this proposal’s modules and endpoints, and has the files shown here.</p>
        </Notice>
      ) : (
        <Unverified />
      )}
      {verified && doubtful && (
        <p className="s-attention">
          You have not verified the source of the present application. If that is false, the difference hides changes.
        </p>
      )}
      {codes && (!verified || doubtful) && (
        <details>
          <summary>{verified ? 'Verify the present source' : 'Verify the source'}</summary>
          <div className="stack">
            <p className="prose">
              Check out {verified ? 'the present version' : 'this version'} from a repository that you know. In its
              directory, run <code>npm ci --ignore-scripts</code> if it has packages, and then this command. It needs
              service_cert.pem, from <i>Connect</i> on the overview. Do not share the command: it lets others make codes
              for this browser.
            </p>
            <Cli line={commands.verifyApp(proposal.url, challenge, verified ? undefined : proposal.id)} />
            <Field
              label="Verification code"
              value={typed}
              onChange={enter}
              hint="The last line of the command’s output."
              error={typed.length >= 32 ? 'This code is for other content, or for another browser.' : undefined}
            />
          </div>
        </details>
      )}
    </>
  )
}

export const Unverified = () => (
  <Notice tone="attention">
    <b>Source not verified</b>
    <p>The proposer states this source. The bundle is what runs, and it could have other code.</p>
  </Notice>
)
