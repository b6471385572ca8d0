// The page on which a member puts a proposal together, from the forms of its actions.
import { useEffect, useRef, useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import type * as api from '../../api/portal'
import { propose, type Intent } from '../../intents'
import { Fields } from '../../propose/fields'
import { fill, forms, isForm, type Form, type FormName } from '../../propose/forms'
import { usePresent } from '../../propose/present'
import { Preview } from '../../propose/preview'
import type { Values } from '../../propose/values'
import { Button, Cli, Dialog, Icon, Loading, Panel, ProblemView, Title, download } from '../../ui/ui'
import { Crumb, type PageProps } from '../../network/page'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'

interface Draft {
  id: number
  name: FormName
  typed: Values
}

let lastID = 0
const draftOf = (name: FormName, typed: Values = {}): Draft => ({ id: ++lastID, name, typed })
const formOf = (name: FormName): Form => forms[name]
const aboutOf = ({ about }: Form, now = {}) => (typeof about === 'string' ? about : about(now))

export function NewProposal({ n }: PageProps) {
  const [, go] = useLocation()
  const asked = new URLSearchParams(useSearch()).getAll('action').filter(isForm)
  const [drafts, setDrafts] = useState(() => asked.map(name => draftOf(name)))
  const [choosing, setChoosing] = useState(false)
  const [sent, setSent] = useState(0) // tries
  const [signing, setSigning] = useState<Intent>() // kept: forms follow the server’s present values
  const list = useRef<HTMLDivElement>(null)
  const { present, reads } = usePresent(n, ['members', ...drafts.flatMap(d => formOf(d.name).needs ?? [])])
  const readsOf = (d: Draft) => (formOf(d.name).needs ?? []).map(part => reads[part])
  const waits = (d: Draft) => readsOf(d).some(q => q.isPending)
  const filled = drafts.map(d => fill(d.name, d.typed, present))
  const actions = filled.flatMap((f, i) => (waits(drafts[i]!) ? [] : f.actions))
  const complete = filled.every(f => f.actions.length > 0) && !drafts.some(waits)
  const names = Object.fromEntries([...(present.users ?? []), ...(present.members ?? [])].map(p => [p.id, p.name]))
  const intent = propose(n.status.appUri, actions)
  const json = () => `${JSON.stringify({ actions }, null, 2)}\n`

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

  const add = (name: FormName) => {
    setDrafts([...drafts, draftOf(name)])
    setChoosing(false)
    setSent(0)
  }
  const change = (d: Draft, changed: Values) =>
    setDrafts(all => all.map(x => (x.id === d.id ? { ...x, typed: { ...x.typed, ...changed } } : x)))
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
      {!drafts.length && <Catalogue onChoose={add} />}
      {drafts.length > 0 && (
        <div className="cols">
          <div className="stack wide" ref={list}>
            {drafts.map((d, i) => {
              const form = formOf(d.name)
              const failed = readsOf(d).find(q => q.error)
              return (
                <div key={d.id} role="group" aria-label={form.title} tabIndex={-1} data-action>
                  <Panel
                    title={drafts.length > 1 ? `${i + 1}. ${form.title}` : form.title}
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
              <Button
                why={n.refused?.govern}
                kind="primary"
                onPress={() => (complete ? setSigning(intent) : setSent(sent + 1))}
              >
                Propose
              </Button>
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
        <Catalogue onChoose={add} brief />
      </Dialog>
      {signing && (
        <SignDialog
          network={n.name}
          title="Sign the proposal"
          open
          onClose={() => setSigning(undefined)}
          make={() => toSign('proposal', signing)}
          onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
          names={names}
        />
      )}
    </>
  )
}

// Catalogue offers all forms. In a dialog it is brief: without what they do.
function Catalogue({ onChoose, brief }: { onChoose: (name: FormName) => void; brief?: boolean }) {
  const all = Object.keys(forms).filter(isForm)
  const Heading = brief ? 'h3' : 'h2'
  return [...new Set(all.map(name => forms[name].group))].map(group => (
    <section key={group} className="catalogue">
      <Heading>{group}</Heading>
      <div>
        {all
          .filter(name => forms[name].group === group)
          .map(name => (
            <button key={name} type="button" onClick={() => onChoose(name)}>
              {forms[name].title}
              {!brief && <span className="hint">{aboutOf(forms[name]).replace(/\. .*/, '.')}</span>}
            </button>
          ))}
      </div>
    </section>
  ))
}
