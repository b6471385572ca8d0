// The page on which a member puts a proposal together, from the forms of its actions.
import { useEffect, useRef, useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import type * as api from '../../api/portal'
import type { Descriptions } from '../../descriptions'
import { propose, type Action } from '../../intents'
import { DescribedMark, useDescriptions } from '../../network/described'
import { isLedger } from '../../network/kind'
import { useVirtual } from '../../network/virtual'
import { fillDescribed } from '../../propose/described'
import { Fields } from '../../propose/fields'
import { fill, forms, isForm, type Form } from '../../propose/forms'
import { MemberChangeDialog } from '../../propose/member_change'
import { offeredForms } from '../../propose/offered'
import { usePresent } from '../../propose/present'
import { Preview } from '../../propose/preview'
import type { Prefilled, Values } from '../../propose/values'
import { lineOf } from '../../titles'
import { Button, Cli, Dialog, Icon, Loading, Panel, ProblemView, Title, download } from '../../ui/ui'
import { Crumb, type PageProps } from '../../network/page'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { NoVote, VoterButton } from '../../network/voter'

interface Draft {
  id: number
  name: string
  typed: Values
}

let lastID = 0
const draftOf = (name: string, typed: Values = {}): Draft => ({ id: ++lastID, name, typed })
const aboutOf = ({ about }: Form, now = {}) => (typeof about === 'string' ? about : about(now))

const OWN = 'Actions of this constitution'

function formOf(name: string, described?: Descriptions): Form {
  if (isForm(name)) return forms[name]
  const d = described?.get(name)
  return {
    group: OWN,
    title: d ? `${lineOf(d.title)} (${name})` : lineOf(name),
    about: d || !described ? lineOf(d?.description, 300) : 'The constitution does not describe this action.',
    needs: ['constitution'],
  }
}

export function NewProposal({ n }: PageProps) {
  const [, go] = useLocation()
  const asked = new URLSearchParams(useSearch()).getAll('action')
  // Values come in the history's state, which only the portal's own pages can set. A link in a mail cannot fill a form.
  const prefilled: Prefilled | undefined = history.state?.prefilled
  const [drafts, setDrafts] = useState(() => asked.map(name => draftOf(name, prefilled?.[name])))
  const [choosing, setChoosing] = useState(false)
  const [sent, setSent] = useState(0) // tries
  const [signing, setSigning] = useState<Action[]>() // kept: forms follow the server’s present values
  const list = useRef<HTMLDivElement>(null)
  const { present, reads } = usePresent(n, ['members', ...drafts.flatMap(d => formOf(d.name).needs ?? [])])
  const readsOf = (d: Draft) => (formOf(d.name).needs ?? []).map(part => reads[part])
  const waits = (d: Draft) => readsOf(d).some(q => q.isPending)
  const described = useDescriptions(n.name).data
  const filled = drafts.map(({ name, typed }) =>
    isForm(name)
      ? fill(name, typed, present)
      : fillDescribed(name, described?.get(name) ?? { title: name, type: 'object' }, typed),
  )
  const actions = filled.flatMap((f, i) => (waits(drafts[i]!) ? [] : f.actions))
  const complete = filled.every(f => f.actions.length > 0) && !drafts.some(waits)
  const names = Object.fromEntries([...(present.users ?? []), ...(present.members ?? [])].map(p => [p.id, p.name]))
  const intent = propose(n.status.appUri, actions)
  const reason = filled.find(f => f.reason)?.reason
  const json = () => `${JSON.stringify({ actions, reason }, null, 2)}\n`

  // The button that had the focus is gone when an action was added or removed.
  const ids = drafts.map(d => d.id).join()
  const first = useRef(ids)
  useEffect(() => {
    if (ids === first.current) return
    first.current = ids
    const last = [...(list.current?.querySelectorAll<HTMLElement>('[data-action]') ?? [])].at(-1)
    requestAnimationFrame(() => (last ?? document.querySelector('h1'))?.focus())
  }, [ids])
  useEffect(() => {
    if (sent) list.current?.querySelector('[aria-invalid=true], .error')?.scrollIntoView({ block: 'center' })
  }, [sent])

  const add = (name: string) => {
    setDrafts([...drafts, draftOf(name)])
    setChoosing(false)
    setSent(0)
  }
  const change = (d: Draft, changed: Values) =>
    setDrafts(all => all.map(x => (x.id === d.id ? { ...x, typed: { ...x.typed, ...changed } } : x)))
  const dialog = {
    title: 'Sign the proposal',
    reason,
    names,
    onClose: () => setSigning(undefined),
    onDone: (r: { body: unknown }) => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`),
  }
  return (
    <>
      <Title
        crumb={
          <>
            <Crumb n={n} /> / <Link href={`/networks/${n.name}/proposals`}>Proposals</Link>
          </>
        }
        lead={
          drafts.length
            ? 'If members accept the proposal, all its actions are carried out, in this order.'
            : 'Choose what you want to change. You can add more actions afterwards.'
        }
      >
        New proposal
      </Title>
      <NoVote />
      {!drafts.length && <Catalogue n={n} onChoose={add} />}
      {drafts.length > 0 && (
        <div className="cols">
          <div className="stack wide" ref={list}>
            {drafts.map((d, i) => {
              const form = formOf(d.name, described)
              const failed = readsOf(d).find(q => q.error)
              return (
                <div key={d.id} role="group" aria-label={form.title} tabIndex={-1} data-action>
                  <Panel
                    title={
                      <>
                        {drafts.length > 1 && `${i + 1}. `}
                        {form.title} {described?.has(d.name) && <DescribedMark />}
                      </>
                    }
                    actions={
                      <Button kind="quiet" onPress={() => setDrafts(drafts.filter(x => x !== d))}>
                        Remove<span className="sr"> action {i + 1}</span>
                      </Button>
                    }
                  >
                    <p className="prose muted">{aboutOf(form, present)}</p>
                    {failed && <ProblemView error={failed.error} retry={() => void failed.refetch()} />}
                    {waits(d) ? (
                      <Loading what="the present values" />
                    ) : (
                      <Fields
                        name={d.name}
                        filled={filled[i]!}
                        now={present}
                        sent={sent > 0}
                        onChange={changed => change(d, changed)}
                      />
                    )}
                  </Panel>
                </div>
              )
            })}
            <div className="row">
              <Button onPress={() => setChoosing(true)}>
                <Icon name="add" /> Add an action
              </Button>
              <Button kind="quiet" disabled={!complete} onPress={() => setDrafts([draftOf('json', { json: json() })])}>
                Edit as JSON
              </Button>
            </div>
          </div>
          <div className="stack wide draft">
            <Preview n={n} actions={actions} complete={complete} names={names} />
            <div className="row end">
              {sent > 0 && !complete && (
                <p className="error" role="alert">
                  Complete the marked fields first.
                </p>
              )}
              <VoterButton kind="primary" onPress={() => (complete ? setSigning(actions) : setSent(sent + 1))}>
                Propose
              </VoterButton>
            </div>
            <details className="how">
              <summary>On the command line</summary>
              <div className="stack">
                <div className="row">
                  <Button disabled={!complete} onPress={() => download('proposal.json', json(), 'application/json')}>
                    Download proposal.json
                  </Button>
                </div>
                <Cli line={intent.cli} />
              </div>
            </details>
          </div>
        </div>
      )}
      <Dialog title="Add an action" open={choosing} onClose={() => setChoosing(false)}>
        <Catalogue n={n} onChoose={add} brief />
      </Dialog>
      {signing &&
        (drafts.some(d => d.name === 'set_member' || d.name === 'remove_member') ? (
          <MemberChangeDialog {...dialog} n={n} actions={signing} />
        ) : (
          <SignDialog
            {...dialog}
            network={n.name}
            open
            make={() => toSign('proposal', propose(n.status.appUri, signing))}
          />
        ))}
    </>
  )
}

// Catalogue offers all forms. In a dialog it is brief: without what they do.
function Catalogue({ n, onChoose, brief }: { n: api.Network; onChoose: (name: string) => void; brief?: boolean }) {
  const described = useDescriptions(n.name)
  const virtual = useVirtual(n.name)
  // They come first, so they would move the others under the pointer.
  if (described.isPending && !described.failureCount) return <Loading what="the constitution" />
  if (!virtual.isFetched) return <Loading what="the platform of the nodes" />
  const all = [...(described.data?.keys() ?? [])]
    .filter(name => !isForm(name))
    .concat(offeredForms({ ledger: isLedger(n), virtual: virtual.data }))
    .map(name => ({ name, ...formOf(name, described.data) }))
  const Heading = brief ? 'h3' : 'h2'
  return (
    <>
      {described.error && <ProblemView error={described.error} retry={() => void described.refetch()} />}
      {[...new Set(all.map(form => form.group))].map(group => (
        <section key={group} className="catalogue">
          <Heading>
            {group} {group === OWN && <DescribedMark />}
          </Heading>
          <div>
            {all
              .filter(form => form.group === group)
              .map(form => (
                <button key={form.name} type="button" onClick={() => onChoose(form.name)}>
                  {form.title}
                  {!brief && <span className="hint">{aboutOf(form).replace(/\. .*/, '.')}</span>}
                </button>
              ))}
          </div>
        </section>
      ))}
    </>
  )
}
