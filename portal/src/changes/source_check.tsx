// How a member verifies a proposal's source, and tells this browser. No response of the managed service can say so.
import { useState } from 'react'
import * as commands from '../commands'
import { hex } from '../crypto/bytes'
import { useDerived } from '../ui/derived'
import { Cli, Field } from '../ui/ui'
import type { Notes } from './notes'
import type { Rollback } from './rollback'
import { SourceStatus } from './source_status'
import { modulesCode, proposalCode, type Texts } from './source'

export interface Submitted {
  id: string
  url?: string // of the network
  text: string
  notes?: Notes
  rollback?: Rollback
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
  const { notes } = proposal // the page shows a difference at its top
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
      {notes?.source !== 'differs' && <SourceStatus notes={notes} own={verified} rollback={proposal.rollback} />}
      {(verified || notes?.source === 'verified') && doubtful && (
        <p className="muted">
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
            {!verified && (
              <>
                <p>To sign the result and show it to all members, run this with your key instead:</p>
                <Cli line={commands.publishStatement(proposal.url, proposal.id)} />
              </>
            )}
          </div>
        </details>
      )}
    </>
  )
}

// SourceReminder repeats the status in the dialog of a vote.
export function SourceReminder({
  text,
  ...status
}: Pick<Submitted, 'text' | 'notes' | 'rollback'> & { accepting: boolean }) {
  const code = useDerived(() => proposalCode(ownChallenge(), text), [text]).value
  return <SourceStatus {...status} own={!!code && keptCodes().includes(code)} />
}
