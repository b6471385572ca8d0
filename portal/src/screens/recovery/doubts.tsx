// The doubts of a verdict, and the member's answer to them.
import * as commands from '../../commands'
import { DescribedMark } from '../../network/described'
import type { Cast } from '../../trust/ballots'
import type { Consent } from '../../trust/tasks'
import { Check, Cli, Notice, Time, count, plain } from '../../ui/ui'
import { sentence } from '../../verify/steps'
import type { Finding, Withheld } from '../../verify/verifier'
import { LiftBans } from './lift'

type Verdict = Withheld['verdict']

export const REPLACE_ORIGINAL = 'Replace the original with this copy: its clients then send their data here'

const isCopy = (v: Verdict): boolean => !!v.doubts?.some(d => d.kind === 'copy')
const hasOthers = (v: Verdict): boolean => !!v.doubts?.some(d => d.kind !== 'copy')
// An older ledger lacks votes, so these are parts of a loss.
const OF_LOSS = ['loss', 'vote', 'unseen_result', 'copy']
const isOnlyLoss = (v: Verdict): boolean => !!v.lost && !!v.doubts?.every(d => OF_LOSS.includes(d.kind))
const isOfMachine = (v: Verdict): boolean => !!v.doubts?.some(d => d.kind === 'machine' || d.kind === 'undecided_ban')
const hasRead = (v: Verdict, c: Consent): boolean => c.verdict === v.id && c.loss === v.lost

// isAnswered says that each box of Doubts is checked.
export const isAnswered = (v: Verdict, c: Consent): boolean =>
  (!hasOthers(v) || hasRead(v, c)) && (!isCopy(v) || !!c.copy || !!c.replace_original)

// Notices are no warnings, and need no answer.
export const Notices = ({ list }: { list?: Finding[] | null }) =>
  list?.map(({ text }) => (
    <p key={text} className="prose comparison">
      {sentence(plain(text))}
    </p>
  ))

export const WayOut = () => (
  <p className="prose">
    <b>Send this node no share.</b> No answer on this page accepts a ban: have the operator recover on an allowed
    machine.
  </p>
)

// Refusal has no box, because no consent answers it.
export const Refusal = ({ finding, network }: { finding: Finding; network: string }) => (
  <Notice tone={finding.kind === 'banned' ? 'failed' : 'attention'}>
    <Notices list={[finding]} />
    {finding.kind === 'banned' && <WayOut />}
    {finding.kind === 'readmits' && (
      <>
        <p className="prose">
          Your share waits until members have repeated the ban in the recovering service. This command proposes that:
        </p>
        <Cli line={commands.approveRecovery()} />
      </>
    )}
    {finding.bans && <LiftBans network={network} names={finding.bans} />}
  </Notice>
)

interface Question {
  lost?: number
  machine?: boolean // a doubt is about the machine or the code that would get the share
  onlyLoss?: boolean
}

// A member who is used to ticking the box of an ordinary recovery must not find the same words for a doubtful machine.
function wordsFor({ lost, machine, onlyLoss }: Question): string {
  const loss = lost ? `accept the loss of ${count(lost, 'transaction')}` : ''
  if (machine) {
    const told =
      'Each of the other members has told me that this machine and its code are not banned, and may get my share'
    return loss ? `${told}. I also ${loss}` : told
  }
  if (onlyLoss) return `I ${loss}`
  return `I have discussed these warnings with other members${loss && `, and ${loss}`}`
}

// Answer is the box with which a member accepts the doubts of one verdict.
export const Answer = ({ to, value, onChange }: { to: Question; value: boolean; onChange: (yes: boolean) => void }) => (
  <>
    {to.machine && (
      <p className="prose">
        <b>This is no ordinary recovery.</b> Ask each of the other members whether they have banned this machine or its
        code.
      </p>
    )}
    <Check value={value} onChange={onChange}>
      {wordsFor(to)}
    </Check>
  </>
)

// Warning has all doubts in one box. The texts of a loss only repeat its number, with transactions' IDs.
function Warning({ verdict, ballots = [] }: { verdict: Verdict; ballots?: Cast[] }) {
  const { doubts = [], lost } = verdict
  if (!doubts.length) return null
  const losses = doubts.filter(d => d.kind === 'loss' && lost)
  return (
    <Notice tone="attention">
      {!!lost && (
        <p className="prose">
          <b>
            At least {count(lost, 'transaction')} {lost === 1 ? 'is' : 'are'} lost.
          </b>{' '}
          That can bring back removed members, users and code.
        </p>
      )}
      {ballots.map(({ vote, title, described, seqno }) => (
        <p key={seqno} className="prose comparison">
          Your vote {vote ?? 'on'} “{title}” is lost.
          {described && (
            <>
              {' '}
              <DescribedMark />
            </>
          )}
        </p>
      ))}
      <Notices list={doubts.filter(d => !losses.includes(d))} />
      {losses.length > 0 && (
        <details>
          <summary>Which transactions</summary>
          <Notices list={losses} />
        </details>
      )}
    </Notice>
  )
}

interface Props {
  verdict: Verdict
  ballots?: Cast[] // that the recovery has lost
  consent: Consent
  onChange: (c: Consent) => void
  beside?: boolean // the network has a new name, so no succession follows
}

export function Doubts({ verdict, ballots, consent, onChange, beside }: Props) {
  const copy = beside ? 'copy' : 'replace_original'
  const accept = (yes: boolean) =>
    onChange({ ...consent, verdict: yes ? verdict.id : undefined, loss: yes ? verdict.lost : undefined })
  return (
    <>
      <Notices list={verdict.notices} />
      {verdict.seen_at && (
        <p className="prose muted">
          This browser saw the network last <Time at={verdict.seen_at} />. The host could have cut off what came later.
        </p>
      )}
      <Warning verdict={verdict} ballots={ballots} />
      {hasOthers(verdict) && (
        <Answer
          to={{ lost: verdict.lost, machine: isOfMachine(verdict), onlyLoss: isOnlyLoss(verdict) }}
          value={hasRead(verdict, consent)}
          onChange={accept}
        />
      )}
      {isCopy(verdict) && (
        <Check value={!!consent[copy]} onChange={yes => onChange({ ...consent, [copy]: yes })}>
          {beside ? 'Open this copy beside the original' : REPLACE_ORIGINAL}
        </Check>
      )}
    </>
  )
}
