// All actions of the proposal that a ballot is for. A title names only one of them.
import { ActionList } from '../changes/changes'
import type { Action } from '../intents'
import { claimed } from '../replacement'

// Each of these replaces the whole of something, so an earlier one in the same proposal could be a decoy.
const wholes = { application: ['set_js_app', 'remove_js_app'], constitution: ['set_constitution'] }

interface Props {
  network: string
  text: string
  actions: Action[]
  names: Record<string, string>
  onShown: (text: string) => void
}

export function VotedOn({ actions, ...list }: Props) {
  const repeated = Object.entries(wholes).filter(([, names]) => actions.filter(a => names.includes(a.name)).length > 1)
  return (
    <>
      {actions.length > 1 && !claimed(actions) && (
        <p>
          <b>Your vote is on all {actions.length} actions.</b>
          {actions.some(a => a.name === 'set_js_app') && ' A check of the source covers only the application.'}
        </p>
      )}
      {repeated.map(([what]) => (
        <p key={what} className="s-attention">
          The proposal changes the {what} more than once. Only the last change stays in force.
        </p>
      ))}
      <ActionList {...list} open={false} />
    </>
  )
}
