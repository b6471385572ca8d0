// The dialog in which a member signs a governance message. It joins the choice of a key
// (signer.tsx), the reason (reason.tsx), the content (content.tsx), the hand-off to a
// hardware module (elsewhere.tsx) and the result.
import { useEffect, useState, type ReactNode } from 'react'
import * as api from '../api/portal'
import type { Reply } from '../api/http'
import { queries, useLostAt } from '../api/live'
import type { Bytes } from '../crypto/bytes'
import { useUnlock } from '../lock/unlock'
import type { Reason } from '../reason'
import { readBallot } from '../review'
import { confirmBeforeChange } from '../trust/charter'
import { noteBallot } from '../trust/ballots'
import { useDerived } from '../ui/derived'
import { Button, Dialog, Notice, ProblemView, dateTime } from '../ui/ui'
import { useAccepting } from './accepting'
import { timeNeeded } from './clock'
import { ProposalMargins } from '../network/margins'
import { useRefused } from '../network/rights'
import { SignContent, SignDetails } from './content'
import { Elsewhere } from './elsewhere'
import { useLasting } from './lasting'
import { useOnlyCopy } from './only_copy'
import { useOperatorVote } from './operator_vote'
import { SignerChoice, useSigner } from './signer'
import { acceptOwn, keepAnchor, prepare, sendSigned, signHere, type Prepared, type ToSign } from './message'
import { useReason } from './reason'
import { useSubject } from './subject'
import { VotedOn } from './voted_on'

interface Props {
  network: string
  title: string
  open: boolean
  onClose: () => void
  children?: ReactNode
  confirm?: ReactNode // stands below the change
  // make is called at each render, and the message follows it. So it must not use responses of the
  // server that arrive while the dialog is open: they could change the message just before the click.
  make: (memberId: string) => ToSign
  onDone: (r: Reply<unknown>, memberId: string) => void
  disabled?: boolean // the member has yet to confirm something
  pending?: boolean // the message may get more actions, so its consequence is not known yet
  reason?: Reason // with which the fields begin
  only?: string // the one member who can sign it
  except?: string[] // the members who cannot sign it
  // tooLate takes the place of the message, once the proposal that it is about has ended.
  tooLate?: (memberId: string) => ReactNode
  anyStatus?: boolean // also members who are not active yet
  names?: Record<string, string> // of users and members by ID, as the server reports them
  // keyArgument is for a proposal that the page has written without any input from others. It names the argument that has
  // keys which the page has just created. The dialog folds those, and shows the other arguments in plain words.
  keyArgument?: string
  subject?: string // for a ballot or withdrawal: the text of the proposal that the member has read
  onConfirmed?: (yes: boolean) => void // whether a node says that the proposal has that text
}

export const SignDialog = (props: Props) => (
  <Dialog title={props.title} open={props.open} onClose={props.onClose}>
    <Signing {...props} />
  </Dialog>
)

async function committed(network: string, r: Reply<unknown>) {
  if (r.txid && (await api.waitCommitted(network, r.txid)) !== 'Committed')
    throw new Error(
      `Transaction ${r.txid} was lost when the primary changed. Nothing was changed. Send the message again.`,
    )
  return r
}

function Signing({
  network,
  make,
  open,
  onClose,
  onDone,
  children,
  confirm,
  disabled,
  pending,
  reason,
  only,
  except,
  tooLate,
  anyStatus,
  names,
  keyArgument,
  subject,
  onConfirmed,
}: Props) {
  const by = useSigner(network, only, anyStatus, except)
  const { memberId, certificate, curve, key } = by.signer
  const unlocking = useUnlock(key)
  const [made, setMade] = useState<{ signature: Bytes; of: Prepared }>() // elsewhere
  const [tries, setTries] = useState(0) // each has a new time
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState('')
  const [finished, setFinished] = useState(false)
  const [shown, setShown] = useState<string>()
  const [unvoted, setUnvoted] = useState<Reply<unknown>>() // the proposal, if only its ballot has failed
  const [unlisted, setUnlisted] = useState<Reply<unknown>>() // the vote, if its list of members is not signed
  const lost = useLostAt()
  const refused = useRefused().govern
  const { what, complete, fields } = useReason(open && memberId ? make(memberId) : undefined, reason)
  const canAccept = !!key && what?.kind === 'proposal'
  const lasting = useLasting(network, canAccept && !refused ? what.text : undefined)
  const prepared = useDerived(
    async () => what && prepare(network, memberId, curve, what),
    [network, memberId, curve, what?.kind, what?.path, what?.proposalId, what?.text, tries],
  )
  const mayFavour = what?.kind === 'ballot' && readBallot(what.text)?.vote !== 'against'
  const onlyCopy = useOnlyCopy(network, what?.kind === 'proposal' ? what.text : mayFavour ? subject : undefined)
  const operatorVote = useOperatorVote(network, what?.kind === 'proposal' ? what.text : undefined)
  const ready = complete && !disabled && !onlyCopy.refused && !operatorVote.refused ? prepared.value : undefined
  const signature = made && made.of === ready ? made.signature : undefined
  const about = useSubject(network, prepared.last?.message, subject)
  const accepting = useAccepting(network, prepared.last?.message, subject, key)
  const confirmed = about.value?.confirmed
  useEffect(() => {
    if (confirmed !== undefined) onConfirmed?.(confirmed)
  }, [confirmed, onConfirmed])
  const kind = ready?.message.kind
  const unseen = (kind === 'proposal' && shown !== ready?.message.text) || (kind === 'ballot' && shown !== subject)
  const allNames = { ...by.names, ...names }
  const problem = prepared.error ?? about.error ?? error

  const finish = (r: Reply<unknown>) => {
    setFinished(true)
    void keepAnchor(network).catch(() => undefined) // the message is accepted all the same
    void queries.invalidateQueries({ queryKey: ['network', network.toLowerCase()] })
    onDone(r, memberId)
  }

  const send = async (p: Prepared, accept: boolean) => {
    let proposed: Reply<unknown> | undefined
    setError(undefined)
    setBusy('Sending…')
    try {
      await unlocking.open()
      if (p.message.kind === 'proposal') await confirmBeforeChange(network)
      let listed = p.message.kind !== 'ballot' || (await accepting.beforeBallot(p.message.proposalId!))
      let r = key ? await signHere(network, key, p) : await sendSigned(network, p, signature!, certificate)
      setBusy('Waiting for commit…')
      const state = (await committed(network, r)).body as api.Proposal
      if (accept && state.proposalState === 'Open') {
        proposed = r
        setBusy('Voting…')
        listed = await accepting.beforeBallot(state.proposalId)
        r = await committed(network, await acceptOwn(network, key!, p.message, state.proposalId))
      }
      const voted = proposed ? p.message.text : p.message.kind === 'ballot' && subject
      const vote = proposed ? 'for' : readBallot(p.message.text)?.vote
      // The vote is in the ledger, whether or not this browser can remember it.
      if (voted) await noteBallot(network, p.message.service!, voted, allNames, vote, r.txid).catch(() => undefined)
      if (listed) finish(r)
      else setUnlisted(r)
    } catch (e) {
      setUnvoted(proposed)
      // The proposal may have ended, which the page then explains.
      if (p.message.proposalId) void queries.invalidateQueries({ queryKey: ['network', network.toLowerCase()] })
      const at = timeNeeded(e, p.message.createdAt!)
      if (at) setTries(tries + 1)
      setError(
        at
          ? new Error(
              `Refused: the proposal must be dated ${dateTime(at * 1000)} or later. Check this machine’s clock, and sign again from then on, or use the command line.`,
            )
          : e,
      )
    }
    setBusy('')
  }

  if (unlisted)
    return (
      <>
        {accepting.unsigned}
        <div className="row end">
          <Button kind="primary" onPress={() => finish(unlisted)}>
            Continue
          </Button>
        </div>
      </>
    )

  // Signing again would make a second proposal.
  if (unvoted)
    return (
      <>
        <Notice tone="attention">The proposal is submitted, but your vote is not confirmed. Vote on its page.</Notice>
        <ProblemView error={error} />
        <div className="row end">
          <Button kind="primary" onPress={() => finish(unvoted)}>
            Continue
          </Button>
        </div>
      </>
    )

  if (tooLate && !busy && !finished)
    return (
      <>
        <Notice tone="info">{tooLate(memberId)}</Notice>
        <div className="row end">
          <Button kind="primary" onPress={onClose}>
            Close
          </Button>
        </div>
      </>
    )

  const blocked = !ready || unseen || !about.settled || !!busy || (!key && !signature)
  const action = canAccept ? 'Propose and accept' : 'Sign and send'
  const why = refused ?? (lost ? 'Not now: the data shown may be outdated.' : undefined)
  const choice = <SignerChoice by={by} only={!!only} />
  return (
    <>
      {children}
      {what?.kind === 'ballot' && subject && about.last && (
        <VotedOn network={network} text={subject} actions={about.last.actions} names={by.names} onShown={setShown} />
      )}
      {prepared.last && (
        <SignContent
          network={network}
          prepared={prepared.last}
          subject={about.value}
          refused={about.refused}
          sent={!!busy || finished}
          names={allNames}
          keyArgument={keyArgument}
          onLeave={onClose}
          onShown={setShown}
        />
      )}
      {confirm}
      <ProposalMargins network={network} text={what?.kind === 'proposal' && !pending ? what.text : undefined} />
      {lasting.warning}
      {onlyCopy.choice}
      {operatorVote.choice}
      {(canAccept || what?.kind === 'ballot') && <p className="muted">A vote cannot be changed. {accepting.note}</p>}
      {fields}
      {prepared.last && <SignDetails prepared={prepared.last}>{by.keys.length === 1 && choice}</SignDetails>}
      {by.keys.length !== 1 && choice}
      {!key && by.loaded && (
        <Elsewhere
          tbs={ready?.unsigned.tbs}
          curve={curve}
          signature={signature}
          onSignature={s => setMade(s && ready && { signature: s, of: ready })}
        />
      )}
      {problem !== undefined && <ProblemView error={problem} />}
      {unlocking.field(action, blocked || lasting.pending || why ? undefined : () => void send(ready!, canAccept))}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        {canAccept && (
          <Button disabled={blocked || !!why} onPress={() => void send(ready!, false)}>
            Propose only
          </Button>
        )}
        <Button
          kind="primary"
          disabled={blocked || lasting.pending}
          why={why}
          onPress={() => void send(ready!, canAccept)}
        >
          {busy || action}
        </Button>
      </div>
    </>
  )
}
