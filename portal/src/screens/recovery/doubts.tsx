// The doubts of a verdict, and the member's answer to them.
import type { Consent } from '../../trust/tasks'
import { Check, Time, plain } from '../../ui/ui'
import { sentence } from '../../verify/steps'
import type { Finding, Withheld } from '../../verify/verifier'

type Verdict = Withheld['verdict']

export const REPLACE_ORIGINAL = 'Replace the original with this copy: its clients then send their data here'

const isCopy = (v: Verdict): boolean => !!v.doubts?.some(d => d.kind === 'copy')
const hasOthers = (v: Verdict): boolean => !!v.doubts?.some(d => d.kind !== 'copy')
const hasRead = (v: Verdict, c: Consent): boolean => c.verdict === v.id && c.loss === v.lost

// isAnswered says that each box of Doubts is checked.
export const isAnswered = (v: Verdict, c: Consent): boolean =>
  (!hasOthers(v) || hasRead(v, c)) && (!isCopy(v) || !!c.copy || !!c.replace_original)

export const Findings = ({ list }: { list?: Finding[] }) =>
  list?.map(({ text }) => (
    <p key={text} className="prose comparison s-attention">
      {sentence(plain(text))}
    </p>
  ))

// Notices are no warnings, and need no answer.
export const Notices = ({ list }: { list?: Finding[] | null }) =>
  list?.map(({ text }) => (
    <p key={text} className="prose">
      {sentence(plain(text))}
    </p>
  ))

interface Props {
  verdict: Verdict
  consent: Consent
  onChange: (c: Consent) => void
  beside?: boolean // the network has a new name, so no succession follows
}

export function Doubts({ verdict, consent, onChange, beside }: Props) {
  const copy = beside ? 'copy' : 'replace_original'
  const accept = (yes: boolean) =>
    onChange({ ...consent, verdict: yes ? verdict.id : undefined, loss: yes ? verdict.lost : undefined })
  return (
    <>
      {verdict.seen_at && (
        <p className="prose muted">
          This browser last heard from a node of the lost service <Time at={verdict.seen_at} />. The host could have cut
          off what happened later.
        </p>
      )}
      {verdict.machine_unchecked && (
        <p className="prose s-attention">
          This browser has not read the join policy, so it cannot tell whether members have banned this code or machine.
        </p>
      )}
      <Notices list={verdict.notices} />
      <Findings list={verdict.doubts} />
      {!!verdict.lost && <p className="prose">A shorter ledger can bring back removed members, users and code.</p>}
      {hasOthers(verdict) && (
        <Check value={hasRead(verdict, consent)} onChange={accept}>
          I have settled these doubts with other members{!!verdict.lost && ', and accept this loss'}
        </Check>
      )}
      {isCopy(verdict) && (
        <Check value={!!consent[copy]} onChange={yes => onChange({ ...consent, [copy]: yes })}>
          {beside ? 'Open this copy beside the original' : REPLACE_ORIGINAL}
        </Check>
      )}
    </>
  )
}
