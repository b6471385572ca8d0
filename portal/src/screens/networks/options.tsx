import { useState, type ReactNode } from 'react'
import { lintConstitution } from '../../commands'
import { readText } from '../../crypto/textfile'
import { DEFAULT_CURVE, curveNames } from '../../network/curve'
import { Button, Check, Choices, Cli, Drop, Field } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { constitutionMissing, wantsOwnConstitution } from './constitution'
import type { Part } from './draft'

const Group = ({ title, children }: { title: string; children: ReactNode }) => (
  <section className="stack">
    <h3>{title}</h3>
    {children}
  </section>
)

export const LedgerType = ({ n, set }: Part) => (
  <>
    <Choices
      label="Type of the ledger"
      value={n.ledgerType}
      onChange={ledgerType => set({ ledgerType })}
      options={[
        { value: 'Private', name: 'Private', text: 'Entries are encrypted in the ledger’s files and backups' },
        { value: 'Public', name: 'Public', text: 'Whoever has the files can read and audit all entries' },
      ]}
    />
    <p className="hint">The type cannot change later. The first members become the ledger’s Administrators.</p>
  </>
)

// Options has a default for each of its fields.
export function Options({ n, set, withCode }: Part & { withCode: boolean }) {
  return (
    <div className="stack wide">
      <ConstitutionStep n={n} set={set} />
      {withCode && <AllowedCode n={n} set={set} />}
      <CurveChoice n={n} set={set} />
      <Choices
        label="Backups"
        value={n.backupEvery}
        onChange={backupEvery => set({ backupEvery })}
        options={[
          { value: '24h', name: 'Every day' },
          { value: '1h', name: 'Every hour' },
          { value: '', name: 'On request' },
        ]}
      />
      <Field
        label="Backup store"
        value={n.backupTarget}
        onChange={backupTarget => set({ backupTarget })}
        hint="Address that begins with file: or s3:. Empty: default of the managed service"
      />
      <Group title="Placement">
        <Zones n={n} set={set} />
        <Field label="Resource group" value={n.group} onChange={group => set({ group })} />
        <Field
          label="Location"
          value={n.location}
          onChange={location => set({ location })}
          hint="A label. All nodes run on the machine of the managed service"
        />
        <Check value={n.deleteProtection} onChange={deleteProtection => set({ deleteProtection })}>
          Protect the network from deletion
        </Check>
      </Group>
    </div>
  )
}

// Zones keeps what is typed. A text made from the list would lose each comma at once.
function Zones({ n, set }: Part) {
  const [typed, setTyped] = useState(n.zones.join(', '))
  return (
    <Field
      label="Zones"
      value={typed}
      onChange={text => {
        setTyped(text)
        set({ zones: text.split(/[\s,]+/).filter(Boolean) })
      }}
      hint="Labels, separated by commas. Nodes are distributed over the zones"
    />
  )
}

function CurveChoice({ n, set }: Part) {
  return (
    <>
      <Choices
        label="Curve of the service’s keys"
        value={n.curve ?? DEFAULT_CURVE}
        // The server chooses the default, because only it knows whether its nodes run a measured image.
        onChange={curve => set({ curve: curve === DEFAULT_CURVE ? undefined : curve })}
        options={[
          {
            value: 'secp256r1',
            name: curveNames.secp256r1,
            text: '128 bits of security. Nodes that run a measured image get P-384',
          },
          { value: 'secp384r1', name: curveNames.secp384r1, text: '192 bits of security. Writes commit later' },
        ]}
      />
      <p className="hint">The curve cannot change later.</p>
    </>
  )
}

export function AllowedCode({ n, set }: Part) {
  return (
    <Drop
      label="Policy file with the code that nodes may run"
      onFiles={async ([f]) => set({ policy: f && { name: f.name, content: await readBase64(f) } })}
    >
      <p className="hint">
        Write it from your own copy of the release, as the guide to policies says. Without it, hardware cannot prove how
        the service was founded.
      </p>
      {n.policy && <Button onPress={() => set({ policy: undefined })}>Remove {n.policy.name}</Button>}
    </Drop>
  )
}

function ConstitutionStep({ n, set }: Part) {
  const own = wantsOwnConstitution(n)
  return (
    <>
      <Choices
        label="Constitution"
        value={own ? 'own' : 'shipped'}
        onChange={v => set(v === 'own' ? { ownConstitution: true } : { ownConstitution: false, constitution: '' })}
        options={[
          {
            value: 'shipped',
            name: 'Managed',
            text: 'A majority of members decides. The operator member alone can only run nodes: add and replace them, renew certificates, create snapshots',
          },
          {
            value: 'own',
            name: 'Your own',
            text: 'JavaScript with the same functions. It must allow the operator member to run nodes',
          },
        ]}
      />
      {own && (
        <>
          <Drop
            label="Constitution file"
            onFiles={async ([f]) => {
              set({ ownConstitution: true, constitution: '' }) // so that the step waits if the file is refused
              if (f) set({ constitution: await readText(f) })
            }}
          />
          <Field
            label="Text"
            rows={10}
            value={n.constitution}
            onChange={constitution => set({ ownConstitution: true, constitution })}
            hint={constitutionMissing(n)}
          />
          {n.app === 'ledger' && (
            <p className="hint">
              A ledger’s constitution needs constitutions/ledger/ledger.js after the default actions.
            </p>
          )}
          <Cli line={lintConstitution()} />
        </>
      )}
    </>
  )
}
