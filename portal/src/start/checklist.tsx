// The part of the to-do list that leads from a new network to a first result.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useEffect, useState, type ReactNode } from 'react'
import { Link, useLocation } from 'wouter'
import * as api from '../api/portal'
import { propose } from '../intents'
import { useDescriptions } from '../network/described'
import { originOf, readEndpoints } from '../network/endpoints'
import { isLedger } from '../network/kind'
import { useMembers } from '../network/members'
import { isOperator } from '../operator'
import type { PageProps } from '../network/page'
import { outage, ready } from '../network/state'
import { SignDialog } from '../signing/dialog'
import { toSign } from '../signing/message'
import { useConfirmation } from '../trust/upkeep'
import { Icon } from '../ui/icons'
import { Button, ProblemView, Status } from '../ui/ui'
import { isSampleUser, type Example, type Vote } from './example'
import { fourEyes } from './four_eyes'
import { keyBroker } from './key_broker'
import { useMarks, type Marks } from './marks'
import { begin, useProgress } from './progress'
import { registry } from './registry'
import { SampleData } from './sample'
import { sharedRisk } from './shared_risk'
import { useVote } from '../network/voter'

interface Step {
  name: string
  text: ReactNode
  done: boolean
  action?: ReactNode
}

interface Props extends PageProps {
  otherwise?: ReactNode // is shown once it is known that no step is left
}

// useFacts has no facts until all is known, and unless the service is open.
function useFacts(n: api.Network, marks?: Marks) {
  const { members, loaded, loading } = useMembers(n.name)
  const { data: service, isPending } = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'first steps'],
    queryFn: async () => ({
      status: (await api.node<{ service_status: string }>(n.name, 'node/network')).body.service_status,
      // The opening installs the first application. Endpoints that were read before the status could lack it.
      endpoints: await readEndpoints(n),
      hasUsers: !marks?.dismissed && !(await api.users(n.name)).every(isSampleUser),
    }),
    enabled: !!marks,
    refetchInterval: q => q.state.data?.status !== 'Open' && 2000,
  })
  const endpoints = service?.endpoints
  const example = [sharedRisk, fourEyes, registry, keyBroker].find(e =>
    e.paths.every(path => Object.hasOwn(endpoints ?? {}, path)),
  )
  const shared = members.filter(m => !isOperator(m)).length > 1
  const offered = !!service && !!marks && !marks.dismissed && !(shared && service.hasUsers)
  const allowedBy = offered ? example?.allowedBy : undefined
  const descriptions = useDescriptions(n.name, !!allowedBy)
  const described = descriptions.data
  if (!endpoints || !loaded || service?.status !== 'Open' || (allowedBy && !described))
    return { pending: loading || isPending || descriptions.isLoading }
  const facts = {
    offered,
    hasUsers: service.hasUsers,
    hasApp: Object.keys(endpoints).length > 0,
    shared,
    example: allowedBy?.(described!) === false ? undefined : example,
  }
  return { facts }
}

export const Checklist = ({ n, trust, otherwise }: Props) =>
  useVote().mayVote && trust.state === 'pinned' && ready(n) > 0 && !outage(n) ? (
    <FirstSteps n={n} trust={trust} otherwise={otherwise} />
  ) : (
    otherwise
  )

function FirstSteps({ n, trust, otherwise }: Props) {
  // Sample data that came before this comparison would be reported as a difference from the charter.
  const compared = useConfirmation({ n, trust }).isFetched
  const [marks, mark] = useMarks(n)
  const { facts, pending } = useFacts(n, marks)
  const [vote, setVote] = useState<Vote>()
  const { shared = false, hasApp = false, offered = false, example } = facts ?? {}
  const progress = useProgress(n, marks ? example : undefined, offered)
  const add = useMutation({ mutationFn: (e: Example) => begin(n, e), onSuccess: made => setVote(made) })
  const steps = [
    ...(example
      ? [
          sampleStep(example, progress, compared, () => add.isPending || add.mutate(example)),
          (example.access.guide ? guideStep : pageStep)(n, example, progress.data?.hasRealParty ?? !!facts?.hasUsers),
        ]
      : [isLedger(n) ? entryStep(n, !!marks?.verified) : appStep(n, hasApp)]),
    ...(n.personal ? [] : [membersStep(n, shared)]),
  ]
  const left = steps.filter(s => !s.done)
  const finished = !left.length
  const known = !pending && !(offered && example && progress.isPending)
  useEffect(() => {
    if (offered && finished) mark({ dismissed: true }) // or it would return when the sample data is removed
  }, [offered, finished])
  const error = add.error ?? progress.error
  return (
    <>
      {known && offered && !finished && (
        <section className="first">
          <header>
            <h3>First steps</h3>
            <Button kind="quiet" onPress={() => mark({ dismissed: true })}>
              Dismiss
            </Button>
          </header>
          <ol className="steps checklist" aria-label="First steps">
            {left.map(s => (
              <li key={s.name}>
                <Icon name="todo" className="todo" />
                <div className="body">
                  <b>{s.name}</b>
                  <div className="muted">{s.text}</div>
                </div>
                {s.action}
              </li>
            ))}
          </ol>
        </section>
      )}
      {known && (!offered || finished) && !progress.data?.vote && otherwise}
      {error && <ProblemView error={error} retry={() => void progress.refetch()} />}
      <SampleData n={n} progress={progress} onPropose={setVote} />
      {vote && (
        <SignDialog
          network={n.name}
          title={vote.label}
          open
          make={() => toSign('proposal', propose(n.status.appUri, vote.actions))}
          keyArgument={vote.keyArgument}
          onClose={() => setVote(undefined)}
          onDone={() => {
            setVote(undefined)
            void progress.refetch()
          }}
        >
          <p className="prose">{vote.about}</p>
        </SignDialog>
      )}
    </>
  )
}

function sampleStep(
  example: Example,
  progress: ReturnType<typeof useProgress>,
  compared: boolean,
  add: () => void,
): Step {
  const { removal, waiting, vote, failure } = progress.data ?? {}
  const action = progress.isFetching ? (
    <span role="status">
      <Status tone="working">Calling the application…</Status>
    </span>
  ) : (
    <Button kind="primary" disabled={!progress.isSuccess || !compared} onPress={add}>
      Add sample data
    </Button>
  )
  return {
    name: 'See a first result',
    text: example.promise,
    done: !!removal && !vote && !failure,
    action: !removal && !waiting && action,
  }
}

// Admit leads to the proposal that lets the person's own key into the application.
function Admit({ n, example }: { n: api.Network; example: Example }) {
  const [, go] = useLocation()
  const { held } = useMembers(n.name)
  const open = useMutation({
    mutationFn: async () =>
      (await example.participation?.(n.name, held[0]?.label ?? '')) ?? { [example.access.action]: {} },
    onSuccess(prefilled) {
      const query = new URLSearchParams(Object.keys(prefilled).map(name => ['action', name]))
      go(`/networks/${n.name}/proposals/new?${query}`, { state: { prefilled } })
    },
  })
  return (
    <>
      <Button kind="link" disabled={open.isPending} onPress={() => open.mutate()}>
        {example.access.label}
      </Button>
      {open.error && <ProblemView error={open.error} />}
    </>
  )
}

const pageStep = (n: api.Network, example: Example, done: boolean): Step => ({
  name: 'Take part yourself',
  text: (
    <>
      Create a key in the application, and <Admit n={n} example={example} />, with {example.access.hint}. Your browser
      will warn of the network’s certificate: for real data,{' '}
      <Link href="/docs/develop/javascript#serve-a-web-page">serve the page yourself</Link>.
    </>
  ),
  done,
  action: originOf(n) && (
    <a className="button" href={`${originOf(n)}/app/`} target="_blank" rel="noreferrer">
      Open the application
    </a>
  ),
})

const guideStep = (n: api.Network, example: Example, done: boolean): Step => ({
  name: 'Take part yourself',
  text: (
    <>
      Create a key on your machine, and <Admit n={n} example={example} />, with {example.access.hint}.
    </>
  ),
  done,
  action: (
    <Link className="button" href={example.access.guide!}>
      Read the guide
    </Link>
  ),
})

const appStep = (n: api.Network, done: boolean): Step => ({
  name: 'Run an application',
  text: 'Members vote on its bundle.',
  done,
  action: (
    <Link className="button" href={`/networks/${n.name}/app`}>
      Propose a bundle
    </Link>
  ),
})

const entryStep = (n: api.Network, done: boolean): Step => ({
  name: 'Append and verify an entry',
  text: 'Write a text to the ledger. This browser checks its receipt.',
  done,
  action: (
    <Link className="button primary" href={`/networks/${n.name}/entries?append=new`}>
      Append an entry
    </Link>
  ),
})

const membersStep = (n: api.Network, done: boolean): Step => ({
  name: 'Govern together',
  text: 'Other organisations join with their own keys, and vote on each change.',
  done,
  action: (
    <Link className="button" href={`/networks/${n.name}/members?invite`}>
      Invite members
    </Link>
  ),
})
