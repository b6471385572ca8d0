// Disaster recovery: from a lost quorum to the open service, and who has to do what on the way.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import * as api from '../../api/portal'
import { canDecrypt, type Held } from '../../crypto/keys'
import * as commands from '../../commands'
import { reopen, type Intent } from '../../intents'
import {
  Badge,
  Button,
  Cli,
  EmptyState,
  Facts,
  Loading,
  Mark,
  Notice,
  Panel,
  ProblemView,
  Table,
  Title,
  count,
} from '../../ui/ui'
import { memberName, useMembers } from '../../network/members'
import { isOperator } from '../../operator'
import { Crumb, type PageProps } from '../../network/page'
import { AttachedOutage } from '../operate/attached'
import { nextStep, type Recovering } from './next_step'
import { LostNodes } from './lost_nodes'
import { Steps } from './steps'
import { NothingToDo, Succession } from './succession'
import { SubmitShare } from './share'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { cannotOpen, outage, quorumLost } from '../../network/state'
import { Approve } from './approve'
import { Keepers } from './keepers'
import { ballotsOf, findDuplicate } from '../../network/votes'
import { VoterButton } from '../../network/voter'

export function Recovery({ n, trust, old }: PageProps & { old: boolean }) {
  const { held, members, loaded, error, retry } = useMembers(n.name)
  const key = ['network', n.name.toLowerCase()]
  const q = useQuery({
    queryKey: [...key, 'recovery'],
    refetchInterval: 2500,
    retry: false,
    queryFn: async () => (await api.nodeOrNone<Recovering>(n.name, 'node/recovery')) ?? null,
  })
  const [share, setShare] = useState<Held>()
  const [done, setDone] = useState(false)
  const [proposing, setProposing] = useState<Intent>() // kept: the server’s responses change
  const [path, go] = useLocation()
  const info = useQuery({
    queryKey: [...key, 'info'],
    queryFn: () => api.node<{ configuration?: { recoveryThreshold: number } }>(n.name, 'gov/service/info'),
  })
  const recovering = q.data?.service_status === 'Recovering'
  const changed = trust.state === 'changed'
  // An unproven certificate only finds the proposal, to show who has voted.
  const certificate = (changed ? n.status.serviceCertificate : trust.pin?.certificate) ?? ''
  const opening = useQuery({
    queryKey: [...key, 'opening', certificate, members.length],
    meta: { signed: true },
    enabled: recovering && !!certificate && members.length > 0,
    refetchInterval: 2500,
    queryFn: async () => {
      const { body } = await api.node<{ previous_service_identity: string }>(n.name, 'node/service/previous_identity')
      const intent = reopen(n.status.appUri, body.previous_service_identity, certificate)
      const proposal = await findDuplicate(n.name, intent.body)
      return {
        intent,
        proposal,
        ballots:
          proposal &&
          (await ballotsOf(
            n.name,
            proposal,
            members.filter(m => !isOperator(m)),
          )),
      }
    },
  })
  const lost = quorumLost(n)
  const next =
    recovering && !opening.data
      ? undefined
      : nextStep(n, q.isError ? undefined : q.data, members, opening.data?.ballots)
  const threshold = info.data?.body.configuration?.recoveryThreshold ?? q.data?.recovery_threshold
  const holders = members.filter(m => m.publicEncryptionKey && m.status === 'Active')
  const at = (id: string) => `/networks/${n.name}/proposals/${id}`
  const running = !!lost || n.operation?.kind === 'recover' || (!!q.data && q.data.service_status !== 'Open')
  const mine = holders
    .filter(m => q.data?.members?.[m.memberId] === false)
    .map(m => held.find(k => k.memberId === m.memberId && canDecrypt(k)))
    .find(k => k)
  // A link can open the dialog of the next step, with all its checks. Only the member's signature sends anything.
  const search = new URLSearchParams(useSearch())
  const asked = trust.state === 'pinned' && !n.refused?.govern && next?.act && search.has(next.act) && next.act
  const isMember = held.some(k => members.some(m => m.memberId === k.memberId && m.status === 'Active'))
  const dueShare = asked === 'share' && mine
  const dueProposal = asked === 'propose' && isMember && opening.data?.intent
  useEffect(() => {
    if (dueShare) setShare(dueShare)
    if (dueProposal) setProposing(dueProposal)
    if (dueShare || dueProposal) go(path, { replace: true })
  }, [dueShare, dueProposal, go, path])
  if (n.attached && outage(n)) return <AttachedOutage n={n} trust={trust} />
  if (cannotOpen(n))
    return (
      <>
        <Title crumb={<Crumb n={n} />}>Recovery</Title>
        <Notice tone="failed">The server reports that {cannotOpen(n)}.</Notice>
      </>
    )
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        state={
          running ? (
            <Badge tone={lost ? 'failed' : 'working'}>{lost ? 'Majority lost' : 'Recovering'}</Badge>
          ) : undefined
        }
        lead={running || changed ? undefined : 'What is ready for the day on which too many nodes are lost.'}
      >
        Recovery
      </Title>
      {done && running && <Notice tone="healthy">Recovery share submitted.</Notice>}
      {recovering && opening.error && <ProblemView error={opening.error} retry={() => void opening.refetch()} />}
      {changed && !lost && loaded && <Approve n={n} trust={trust} held={held} threshold={threshold} />}
      {lost && <LostNodes n={n} why={lost} />}
      {running ? (
        <Steps
          n={n}
          lost={!!lost}
          next={next}
          members={members}
          recovery={q.data ?? undefined}
          holders={holders}
          action={
            changed ? undefined : next?.act === 'propose' ? (
              <VoterButton kind="primary" onPress={() => setProposing(opening.data!.intent)}>
                Propose to open the service
              </VoterButton>
            ) : next?.act === 'vote' ? (
              <Link className="button primary" href={at(opening.data!.proposal!.proposalId)}>
                Review and vote
              </Link>
            ) : next?.act === 'share' && mine ? (
              <Button why={n.refused?.govern} kind="primary" onPress={() => setShare(mine)}>
                Submit the share of{' '}
                {memberName(
                  members.find(m => m.memberId === mine.memberId),
                  mine.memberId,
                )}
              </Button>
            ) : undefined
          }
        />
      ) : q.isLoading ? (
        <Loading what="the state of the service" />
      ) : (
        q.data &&
        !q.error &&
        !changed &&
        !outage(n) &&
        trust.pin &&
        (q.data.recovery_count > 0 ? <Succession n={n} trust={trust} pin={trust.pin} held={held} /> : <NothingToDo />)
      )}
      {!running && (error || q.error) && (
        <ProblemView error={error ?? q.error} retry={error ? retry : () => void q.refetch()} />
      )}
      {!running && !changed && loaded && <Keepers n={n} trust={trust} old={old} />}
      {!running && !changed && loaded && (
        <Panel flush title="Recovery shares">
          <div className="pad">
            {holders.length > 0 && (
              <p className="prose">
                If a majority of the nodes is lost for good, {threshold ?? '…'} of {count(holders.length, 'share')}{' '}
                decrypt the private data. Each share is encrypted to the key of its holder.
              </p>
            )}
            {!holders.length && (
              <p className="s-attention">
                No active member holds a share. After a disaster, the private data cannot be recovered.
              </p>
            )}
            {threshold !== undefined && holders.length > 1 && holders.length <= threshold && (
              <p className="s-attention">
                If one holder loses the key, recovery is impossible. Add a holder, or lower the threshold.
              </p>
            )}
          </div>
          <Table
            label="Holders of recovery shares"
            rows={[...holders].sort((a, b) => memberName(a, a.memberId).localeCompare(memberName(b, b.memberId)))}
            id={m => m.memberId}
            empty={<EmptyState slim>Nobody holds a share.</EmptyState>}
            columns={[
              { kind: 'name', name: 'Holder', value: m => memberName(m, m.memberId) },
              { kind: 'identifier', name: 'Member', value: m => m.memberId },
              {
                kind: 'text',
                name: 'Key',
                value: m => {
                  const k = held.find(x => x.memberId === m.memberId)
                  return !k
                    ? 'elsewhere'
                    : canDecrypt(k)
                      ? 'in this browser'
                      : 'signing key here, encryption key elsewhere'
                },
              },
            ]}
          />
        </Panel>
      )}
      <details className="how">
        <summary>Details, and the command line</summary>
        <div className="stack">
          {q.data ? (
            <Facts
              rows={[
                ['Recoveries', q.data.recovery_count],
                ['Resumed from', q.data.recovered_after || '–'],
                [
                  'Decrypted',
                  q.data.recovery_target_seqno
                    ? `${q.data.last_recovered_seqno ?? 0} of ${q.data.recovery_target_seqno}`
                    : '–',
                ],
              ]}
            />
          ) : (
            <p className="muted">
              {q.isLoading
                ? 'Asking a node…'
                : q.data === null
                  ? 'This service has never been recovered.'
                  : 'No node responds.'}
            </p>
          )}
          <Cli line={commands.recoveryStatus(n.status.appUri)} />
        </div>
      </details>
      {proposing && (
        <SignDialog
          network={n.name}
          title="Propose to open the recovered service"
          open
          onClose={() => setProposing(undefined)}
          make={() => toSign('proposal', proposing)}
          onDone={r => {
            setProposing(undefined)
            if ((r.body as api.Proposal).proposalState === 'Accepted') go(`${path}?share`, { replace: true })
          }}
        >
          <p className="prose">
            The proposal contains the previous and the new identity. With their votes, members accept that the service
            resumes from transaction {q.data?.recovered_after} <Mark kind="reported" />.
          </p>
        </SignDialog>
      )}
      {share && (
        <SubmitShare
          n={n}
          by={share}
          threshold={threshold}
          onClose={() => setShare(undefined)}
          onDone={() => {
            setShare(undefined)
            setDone(true)
            void q.refetch()
          }}
        />
      )}
    </>
  )
}
