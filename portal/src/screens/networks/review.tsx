// What a founder reads beside the button that creates the network.
import type { NewNetwork } from '../../intents'
import { applications } from '../../network/applications'
import { curveNames } from '../../network/curve'
import { Facts } from '../../ui/ui'
import { rebootChoice } from './after_reboot'
import { wantsOwnConstitution } from './constitution'
import { fresh } from './draft'

type Row = [string, string | undefined]

const backups: Record<string, string> = { '24h': 'every day', '1h': 'every hour' }

// optionsOf returns the choices that the form folds under "More options".
const optionsOf = (n: NewNetwork): Row[] => [
  ['Code of the nodes', n.policy ? `as in ${n.policy.name}` : 'not compared'],
  ['Curve', n.curve ? curveNames[n.curve] : 'P-256, or P-384 in a measured image'],
  ['Constitution', wantsOwnConstitution(n) ? 'your own' : 'managed: a majority decides'],
  ['Backups', backups[n.backupEvery] ?? 'on request'],
  ['Zones', n.zones.join(', ') || '–'],
]

interface Props {
  n: NewNetwork
  members: string[]
  virtual?: boolean // as the managed service reports it
}

// Review folds what the form shows anyway, and options that have their defaults. A changed option stays in view,
// because it can come from a draft of an earlier visit. So does the code of nodes on hardware, which protects the data.
export function Review({ n, members, virtual }: Props) {
  const defaults = new Map(optionsOf(fresh))
  if (virtual === false) defaults.delete('Code of the nodes')
  const options = optionsOf(n)
  const notable = options.filter(([name, value]) => value !== defaults.get(name))
  return (
    <>
      {notable.length > 0 && <Facts rows={notable} />}
      <p className="small muted">
        <b>Virtual nodes</b> are for development only: the operator of the machine can read their data.
        {!virtual && ' Nodes are virtual unless this server runs them on confidential hardware.'}
      </p>
      <details>
        <summary>Review your choices</summary>
        <div className="stack">
          <Facts
            rows={[
              ['Network', n.name || '–'],
              ['Nodes', n.nodeCount],
              ['Members', members.join(', ') || '–'],
              [
                'Application',
                n.app === 'ledger' ? `${n.ledgerType} ledger` : applications.find(a => a.value === n.app)?.name,
              ],
              ['After a reboot', rebootChoice(n.afterReboot)?.title],
              ...options.filter(row => !notable.includes(row)),
            ]}
          />
          <p className="small muted">
            This browser keeps your choices, and joins no service that differs from them. Other founders get them from
            you, as a file under Members.
          </p>
          <p className="small muted">Your private key stays in this browser, and in the file that you download.</p>
        </div>
      </details>
    </>
  )
}
