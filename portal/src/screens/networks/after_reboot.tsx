// The founder's choice of what happens when all nodes stop at once.
import choices from '../../../../internal/base/reboot/choices.json'
import type { AfterReboot } from '../../intents'
import { Choices, Panel } from '../../ui/ui'
import type { Part } from './draft'

export const rebootChoice = (value?: AfterReboot) => choices.find(c => c.value === value)

export function RebootChoice({ n, set }: Part) {
  const chosen = rebootChoice(n.afterReboot)
  return (
    <Panel>
      <Choices
        label="After a reboot of all nodes"
        value={n.afterReboot!}
        onChange={afterReboot => set({ afterReboot })}
        options={choices.map(c => ({ value: c.value as AfterReboot, name: c.title }))}
      />
      <p className="prose" aria-live="polite">
        {chosen?.means} <b>The drawback:</b> {chosen?.price}{' '}
        <a href="/portal/docs/operate/after-reboot" target="_blank" rel="noreferrer">
          Compare the choices
        </a>
        .
      </p>
    </Panel>
  )
}
