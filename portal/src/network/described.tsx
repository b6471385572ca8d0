// Actions in the words of the constitution. The managed service reports that text, and could make it up.
// So these words are marked, and only ever stand beside the real names of an action and its arguments.
import { useQuery } from '@tanstack/react-query'
import { queries } from '../api/live'
import { isSameName, own, readDescriptions, type Descriptions } from '../descriptions'
import type { Action } from '../intents'
import { partQuery } from '../propose/present'
import { replacementTitle } from '../replacement'
import { summaryOf } from '../summary'
import { isKnown, lineOf, sentenceOf, titleOf } from '../titles'
import { Mark, plain } from '../ui/ui'
import { namesSomebody, useNames } from './names'
import { replacementAsShown, useReplacement } from './replacement'

let last: { constitution: string; read: Descriptions } | undefined // each row of a proposal asks

function select(constitution = ''): Descriptions {
  if (last?.constitution !== constitution)
    last = { constitution, read: new Map([...readDescriptions(constitution)].filter(([name]) => !isKnown(name))) }
  return last.read
}

// useDescriptions reads those of the present constitution. Built-in actions have none.
export const useDescriptions = (network: string, enabled = true) =>
  useQuery({ ...partQuery(network, 'constitution'), select, enabled, staleTime: 10e3 })

export const DescribedMark = () => <Mark kind="reported" text="the present constitution’s description" />

interface Named {
  network: string
  names?: Record<string, string> // beside those of useNames
}

export const ActionsTitle = (props: Named & { actions: Action[] }) => useActionsTitle(props)

function describe(actions: Action[], names: Named['names'], descriptions?: Descriptions, replaced?: { name: string }) {
  if (replaced) return { title: replacementTitle(replaced), described: false }
  const title = titleOf(actions, names, descriptions)
  return { title, described: title !== titleOf(actions, names) }
}

// titleAsShown is the title of a proposal that is on the screen. It asks nobody: after a vote, the answers can differ.
export function titleAsShown({ network, actions, names }: Named & { actions: Action[] }) {
  const constitution = queries.getQueryData<string>(partQuery(network, 'constitution').queryKey)
  return describe(actions, names, select(constitution), replacementAsShown(network, actions))
}

// useActionsTitle is titleOf, with the constitution's titles.
export function useActionsTitle({ network, actions, names }: Named & { actions: Action[] }) {
  const { data, isLoading } = useDescriptions(network, !actions.every(a => isKnown(a.name)))
  const replacement = useReplacement(network, actions)
  const known = useNames(network, actions.some(namesSomebody))
  if (isLoading || replacement.isLoading) return 'Reading the proposal…'
  const { title, described } = describe(actions, { ...known, ...names }, data, replacement.data?.found)
  if (!described) return title
  return (
    <>
      {title} <DescribedMark />
    </>
  )
}

// ActionHeading says what one action does.
export function ActionHeading({ network, action, names }: Named & { action: Action }) {
  const known = isKnown(action.name)
  const { data, isLoading } = useDescriptions(network, !known)
  const description = data?.get(action.name)
  const others = useNames(network, namesSomebody(action))
  const sentence = sentenceOf(action, { ...others, ...names }, data)
  if (known)
    return (
      <span>
        <b translate="no">{sentence}</b>{' '}
        {sentence !== sentenceOf(action) && <Mark kind="reported" text="the name for the ID below" />}
      </span>
    )
  if (isLoading) return <b translate="no">{plain(action.name)}</b>
  if (!description)
    return (
      <>
        <b className="error" translate="no">
          {sentence}
        </b>
        <p className="muted">The portal does not know this action. The constitution decides what it does.</p>
      </>
    )
  return (
    <span className="described">
      <b translate="no">{sentence}</b> <DescribedMark />
    </span>
  )
}

// ActionDescription quotes what the constitution says about an action that is not built in.
export function ActionDescription({ network, action }: { network: string; action: Action }) {
  const description = useDescriptions(network, !isKnown(action.name)).data?.get(action.name)
  if (!description) return null
  const summary = summaryOf(description, action.args)
  const about = lineOf(description.description, 300)
  return (
    <>
      {summary && <p className="described">“{summary}”</p>}
      {about && <p className="described">“{about}”</p>}
      <p className="hint">
        The managed service reports this description. The constitution’s code decides what <code>{action.name}</code>{' '}
        does.
      </p>
    </>
  )
}

// ArgumentName shows the name of an item of review.ts, and below it what the constitution says about it.
export function ArgumentName({ network, action, name }: { network: string; action: string; name: string }) {
  const description = useDescriptions(network, !isKnown(action)).data?.get(action)
  const schema = name.split('.').reduce<unknown>((outer, key) => own(own(outer, 'properties'), key), description)
  const title = lineOf(own(schema, 'title'))
  const note = [!isSameName(title, name) && title, lineOf(own(schema, 'description'), 120)].filter(Boolean).join('. ')
  return (
    <>
      {plain(name)}
      {note && <span className="hint described">“{note}”</span>}
    </>
  )
}
