// What a proposal changes: the difference to the present state, what members could no longer undo,
// and what an accepted one has changed.
import { useQuery } from '@tanstack/react-query'
import { memo, useEffect, useState, type ReactNode } from 'react'
import choices from '../../../internal/base/reboot/choices.json'
import { previewDraft, previewOf, type Fact, type Preview } from '../api/governance'
import * as api from '../api/portal'
import * as db from '../crypto/db'
import type { Action } from '../intents'
import { Margins } from '../network/margins'
import { ActionDescription, ActionHeading, ArgumentName } from '../network/described'
import { ReplacementNotice, useReplacement } from '../network/replacement'
import { readProposal, type Item, type Known } from '../review'
import { isKnown } from '../titles'
import { CodeToHear } from '../trust/check_code'
import { useDerived } from '../ui/derived'
import { TextChange } from '../ui/diffview'
import { Button, EmptyState, Facts, Loading, Mark, Notice, Panel, ProblemView, count, plain } from '../ui/ui'
import { AppDiff } from './app_diff'
import { Compared } from './compared'
import { OwnActions } from './own_actions'
import type { Submitted } from './source_check'

const GLANCE = 300 // characters

interface ChangedProps {
  facts: Fact[]
  title: string
  effects?: string[]
  decided?: boolean // then more than a glance takes in is folded
}

// Changed lists old and new values. Texts of several lines are shown as differences.
export function Changed({ facts, title, effects, decided }: ChangedProps) {
  const values = facts.filter(f => !f.text)
  const isLong = facts.map(f => [f.what, f.old, f.new].join('')).join('').length > GLANCE
  const changes = (
    <>
      {values.length > 0 && (
        <dl className="changes" translate="no">
          {values.map((f, i) => (
            <div key={i}>
              <dt>{plain(f.what)}</dt>
              <dd>
                {f.old && (
                  <del>
                    <span className="sr">Before: </span>
                    {plain(f.old)}
                  </del>
                )}
                {f.old && <span aria-hidden="true">→</span>}
                {f.new ? (
                  <ins>
                    <span className="sr">After: </span>
                    {plain(f.new)}
                  </ins>
                ) : (
                  <span>removed</span>
                )}
              </dd>
            </div>
          ))}
        </dl>
      )}
      {facts.some(f => f.text) && (
        <div className="inset stack">
          {facts
            .filter(f => f.text)
            .map((f, i) => (
              <TextChange key={i} name={f.what} before={f.old} after={f.new} />
            ))}
        </div>
      )}
      {!!effects?.length && (
        <ul className="changes">
          {effects.map((e, i) => (
            <li key={i}>{plain(e.charAt(0).toUpperCase() + e.slice(1))}.</li>
          ))}
        </ul>
      )}
      {!facts.length && !effects?.length && (
        <EmptyState slim>No change in the tables that the managed service can read.</EmptyState>
      )}
    </>
  )
  return (
    <Panel
      flush
      title={
        <>
          {title} <Mark kind="reported" text="from the rows of the tables" />
        </>
      }
    >
      {decided && isLong ? (
        <details className="all-changes">
          <summary>{count(facts.length, 'value')}</summary>
          {changes}
        </details>
      ) : (
        changes
      )}
    </Panel>
  )
}

// FullText shows all of a text.
export const FullText = memo(({ text }: { text: string }) => (
  <div className="diff" tabIndex={0}>
    <div>{plain(text)}</div>
  </div>
))

async function knownHere(network: string): Promise<Known> {
  const pin = await db.pin(network)
  const known: Known = new Map((await db.keys()).map(k => [k.memberId, `the key “${k.label}” in this browser`]))
  // A restore under a new name has the identity of its source as the previous one.
  for (const other of await db.pins()) {
    for (const { key } of other.before ?? []) known.set(key, `pinned earlier for another network: ${other.network}`)
    known.set(other.key, `pinned for another network: ${other.network}`)
  }
  for (const { key } of pin?.before ?? []) known.set(key, 'pinned for this network earlier')
  return pin ? known.set(pin.key, 'pinned for this network') : known
}

// ActionList shows all that the text of a proposal has. While the proposal is open, it adds differences
// to the present state. Those, and the names, are the word of the managed service. Once it is decided, nobody has to
// compare its arguments, so they are folded.
export function ActionList({
  network,
  text,
  names,
  open,
  proposal,
  keyArgument,
  onShown,
}: {
  network: string
  text: string
  names: Record<string, string>
  open: boolean
  proposal?: Omit<Submitted, 'text'> // on the page of a submitted proposal
  keyArgument?: string // as for SignDialog
  onShown?: (text: string) => void
}) {
  const { value: read, error } = useDerived(async () => readProposal(text, await knownHere(network)), [network, text])
  const actions = read?.actions.map(a => a.action) ?? []
  const undecided = open || !!onShown
  const replacement = useReplacement(network, actions)
  const ready = !!read && !replacement.isLoading
  useEffect(() => {
    if (ready) onShown?.(text)
  }, [ready, text, onShown])
  if (error) return <ProblemView error={error} />
  if (!ready) return <Loading what="the change" />
  const list = (
    <ol className={actions.length > 1 ? 'steps' : 'steps plain'}>
      {read.actions.map(({ action, items }, i) => {
        const { bundle, constitution, allowed } = (action.args ?? {}) as Record<string, unknown>
        const app = action.name === 'set_js_app'
        const rules = action.name === 'set_constitution' && typeof constitution === 'string'
        const args = ['set_member', 'remove_member'].includes(action.name) ? (
          <MemberItems network={network} items={items} />
        ) : (
          <Items
            items={app ? items.map(foldDefault) : items}
            brief={!!proposal}
            folded={app || rules}
            label={name => <ArgumentName network={network} action={action.name} name={name} />}
          />
        )
        const description = <ActionDescription network={network} action={action} />
        return (
          <li key={i}>
            {actions.length > 1 && <span aria-hidden="true">{i + 1}</span>}
            <div className="body stack">
              <ActionHeading network={network} action={action} names={names} />
              {(undecided || !items.length) && description}
              {open && app && (
                <AppDiff network={network} bundle={bundle} proposal={proposal && { ...proposal, text }} />
              )}
              {open && rules && <ConstitutionDiff network={network} text={constitution} />}
              {action.name === 'set_sealed_resume' && !!allowed && <SealedResumePrice />}
              {undecided && args}
              {!undecided && items.length > 0 && (
                <details>
                  <summary>Details</summary>
                  <div className="stack">
                    {description}
                    {args}
                  </div>
                </details>
              )}
            </div>
          </li>
        )
      })}
    </ol>
  )
  const isReplacement = replacement.data?.found && !(undecided && replacement.data.reported)
  return (
    <>
      {undecided && <ReplacementNotice network={network} actions={actions} />}
      {keyArgument && <OwnActions actions={actions} keyArgument={keyArgument} />}
      {isReplacement || keyArgument ? (
        <details>
          <summary>
            {isReplacement ? 'The two actions that replace the key' : 'Keys, and what the arguments mean'}
          </summary>
          {list}
        </details>
      ) : (
        list
      )}
      {read.rest.length > 0 && (
        <>
          <p className="s-attention">This is no action. The constitution decides what it means:</p>
          <Items items={read.rest} />
        </>
      )}
    </>
  )
}

// MemberItems folds the keys that a check code covers, the name that the heading has, and whole IDs.
function MemberItems({ network, items }: { network: string; items: Item[] }) {
  const code = items.find(item => item.name === 'Check code' && !item.value.startsWith('none'))
  const isCovered = ({ name, value }: Item) =>
    ['cert', 'encryption_pub_key'].includes(name) ||
    (name === 'member_data.identifier' && /^"[\w .-]{1,40}"$/.test(value))
  const shortened = (item: Item) =>
    ['member_id', 'replaces'].includes(item.name)
      ? item.value.replace(/^"([0-9a-f]{16})[0-9a-f]{48}"/, '$1…')
      : item.value
  const rest = items.filter(item => item !== code && !(code && isCovered(item)))
  const folded = items.filter(item => item !== code && (!rest.includes(item) || shortened(item) !== item.value))
  return (
    <>
      {code && (
        <div>
          <p className="muted">Check code</p>
          <CodeToHear network={network} keys={code.value} />
        </div>
      )}
      <Items items={rest.map(item => ({ ...item, value: shortened(item) }))} />
      {folded.length > 0 && (
        <details>
          <summary>Keys and IDs</summary>
          <Items items={folded} />
        </details>
      )}
    </>
  )
}

const SealedResumePrice = () => (
  <p className="s-attention">
    Members give up rollback protection. {choices.find(c => c.value === 'SealedResume')!.price}
  </p>
)

// Each deployment has this argument with its default value, so it goes with the folded texts.
const foldDefault = (item: Item): Item =>
  item.name === 'disable_bytecode_cache' && item.value === 'false' ? { ...item, long: true } : item

// withShortKeys shortens the IDs that tell namesakes apart, unless two of them would then look the same.
export function withShortKeys(facts: Fact[]): Fact[] {
  const short = facts.map(f => ({ ...f, what: f.what.replace(/ \(key "([0-9a-f]{16})[0-9a-f]{48}"\)/, ' ($1…)') }))
  const distinct = (list: Fact[]) => new Set(list.map(f => f.what)).size
  return distinct(short) === distinct(facts) ? short : facts
}

// withoutHashes shortens what review.ts says about a certificate or a key. A service's identity stays whole,
// because members compare it.
function withoutHashes({ name, value }: Item): string {
  if (name.endsWith('_service_identity') || !/^(certificate of|public key) /.test(value)) return value
  return value.replace(/\b(ID|key) ([0-9a-f]{8})[0-9a-f]{56}\b/g, '$1 $2…')
}

function Items({
  items,
  brief,
  folded,
  label = plain,
}: {
  items: Item[]
  brief?: boolean // never in a dialog that signs
  folded?: boolean
  label?: (name: string) => ReactNode
}) {
  const [whole, setWhole] = useState(!brief)
  const short = items.filter(item => !item.long)
  const long = items
    .filter(item => item.long)
    .map((item, i) => (
      <details key={i} open={!folded}>
        <summary>{plain(item.name)}, whole</summary>
        <FullText text={item.value} />
      </details>
    ))
  if (!items.length) return null
  return (
    <div className="items stack" translate="no">
      {short.length > 0 && (
        <Facts rows={short.map(item => [label(item.name), plain(whole ? item.value : withoutHashes(item))])} />
      )}
      {brief && short.some(item => withoutHashes(item) !== item.value) && (
        <div className="row">
          <Button kind="quiet" onPress={() => setWhole(!whole)}>
            {whole ? 'Shorten the hashes' : 'Show the whole hashes'}
          </Button>
        </div>
      )}
      {folded && long.length > 1 ? (
        <details>
          <summary>The whole texts</summary>
          <div className="stack">{long}</div>
        </details>
      ) : (
        long
      )}
    </div>
  )
}

function ConstitutionDiff({ network, text }: { network: string; text: string }) {
  const now = useQuery({
    queryKey: ['network', network.toLowerCase(), 'present-constitution'],
    meta: { signed: true },
    queryFn: async () => String((await api.node<string>(network, 'gov/service/constitution')).body),
  })
  if (now.error)
    return <Notice tone="attention">Cannot read the present constitution, so there is nothing to compare with.</Notice>
  return now.data === undefined ? null : (
    <Compared what="constitution">
      <TextChange name="Constitution" before={now.data} after={text} open />
    </Compared>
  )
}

// Consequences shows what the managed service calculates: it runs the present constitution on a copy
// of the tables.
export function Consequences({ n, id, actions }: { n: api.Network; id: string; actions: Action[] }) {
  const q = useQuery({
    // Not under 'network': each vote and each new status would run the constitution again.
    queryKey: ['preview', n.name.toLowerCase(), id],
    meta: { signed: true },
    queryFn: () => previewOf(n.name, id),
    staleTime: 10e3,
    refetchInterval: 60e3,
    retry: false,
  })
  return (
    <>
      <Margins network={n.name} actions={actions} />
      <Outcome actions={actions} preview={q.data} error={q.error} />
    </>
  )
}

// draftQuery is that calculation for actions, as JSON, that nobody has proposed yet.
export const draftQuery = (network: string, actions: string) => ({
  queryKey: ['draft', network.toLowerCase(), actions],
  queryFn: () => previewDraft(network, JSON.parse(actions)),
  gcTime: 0,
  meta: { signed: true },
  retry: false,
})

export const Lasting = ({ texts }: { texts: string[] }) =>
  texts.length > 0 && (
    <Notice tone="failed">
      <b>Members could not undo this</b>
      {texts.map(text => (
        <p key={text}>{plain(text)}</p>
      ))}
    </Notice>
  )

// LoadFaults shows why a proposed application would not run. The managed service has loaded its modules.
export function LoadFaults({ faults }: { faults?: string[] }) {
  if (!faults?.length) return null
  return (
    <Notice tone="failed">
      <b>This application would not run</b>
      {faults.map(text => (
        <p key={text}>{plain(text)}</p>
      ))}
    </Notice>
  )
}

// Migration shows what happens to the tables and jobs of synod:db. The browser cannot check it.
export function Migration({ migration }: Pick<Preview, 'migration'>) {
  if (!migration) return null
  return (
    <Notice tone="attention">
      <b>Tables and jobs</b>
      {migration.warnings.map(text => (
        <p key={text}>
          <b>Warning:</b> {plain(text)}
        </p>
      ))}
      {migration.changes.map(text => (
        <p key={text}>{plain(text)}</p>
      ))}
      <p className="hint">
        The managed service reports this from what the code declares, and your browser cannot check it. The diff on the
        command line calculates the same on your own machine.
      </p>
    </Notice>
  )
}

// Outcome shows the result of that calculation, also for a draft.
export function Outcome({ actions, preview, error }: { actions: Action[]; preview?: Preview; error: Error | null }) {
  if (error)
    return (
      <Notice tone="attention">
        <b>The old and new values are not known</b>
        <p>{error.message}</p>
      </Notice>
    )
  if (!preview) return <p className="muted">Calculating what would change…</p>
  // Above, the browser has compared the application and the constitution itself. An unknown action could change them too.
  const compared = (f: Fact) => actions.every(a => isKnown(a.name)) && actions.some(a => a.name === f.action)
  const facts = preview.changes.filter(f => !compared(f))
  return (
    <>
      <LoadFaults faults={preview.faults} />
      <Lasting texts={preview.lasting} />
      <Migration migration={preview.migration} />
      {(!preview.changes.length || facts.length > 0 || preview.effects.length > 0) && (
        <Changed title="Values before and after" facts={facts} effects={preview.effects} />
      )}
    </>
  )
}
