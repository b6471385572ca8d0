// The page of a ledger: it lists, appends and verifies entries and notarizes files, over this browser's own TLS connection to a node.
import { useState } from 'react'
import { Link } from 'wouter'
import { Problem } from '../../api/http'
import { queries } from '../../api/live'
import { CallerChoice, NewUser, useCaller } from '../../call/caller'
import { Renewals } from '../../call/renewal'
import { appendAndList } from '../../commands'
import { WaitsForKey } from '../../lock/unlock'
import { Crumb, type PageProps } from '../../network/page'
import { useParameters } from '../../ui/picker'
import { Button, Cli, EmptyState, Icon, Loading, Panel, ProblemView, Title, plain } from '../../ui/ui'
import type { LedgerEntry } from '../../verify/verifier'
import { Append } from './append'
import { lacksRole } from './ledger'
import { List } from './list'
import { NoRole } from './no_role'
import { Notarize } from './notarize'
import { useLedger } from './use_ledger'

export function Entries(page: PageProps) {
  const { n } = page
  const { now, set } = useParameters()
  const caller = useCaller(n.name)
  const { key } = caller
  const { ledger, about, locked } = useLedger(page, caller.loading ? undefined : key)
  const [adding, setAdding] = useState(false)
  const [appended, setAppended] = useState<LedgerEntry>()
  const refused = n.refused?.govern
  const stranger = lacksRole(about.error)
  const known = stranger ? undefined : about.data
  const roles = known?.caller.assignedRoles ?? []
  const readsOnly = roles.length === 1 && roles[0] === 'Reader'
  const refusal = readsOnly ? 'Needs the role Contributor.' : undefined
  const append = (
    <Button kind="primary" disabled={!known} why={refusal} onPress={() => set({ append: 'new' })}>
      <Icon name="add" />
      Append entry
    </Button>
  )
  const addKey = <Button onPress={() => setAdding(true)}>Add a user’s key</Button>
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        // The node's word, because the managed service could call a public ledger private.
        state={known && <span className="tag">{plain(known.ledgerType)} ledger</span>}
        lead="The newest first. Calls are encrypted from this browser to the node. Drop a file here to notarize or find it."
        actions={
          <>
            <Button disabled={!known || locked} onPress={() => set({ file: 'new' })}>
              Notarize or find a file
            </Button>
            {append}
          </>
        }
      >
        Entries
      </Title>
      <Renewals n={n} />
      {refused ? (
        <ProblemView
          error={new Problem(403, 'AuthorizationFailed', `${refused} Ask an owner of this managed service for it.`)}
        />
      ) : caller.loading ? (
        <Loading what="your keys" />
      ) : !key && caller.error ? (
        <ProblemView error={caller.error} />
      ) : !key ? (
        <Panel>
          <EmptyState icon="keys" title="No key in this browser" action={addKey}>
            The ledger knows its users by their keys. Import one that has a role, or create one and ask for a role.
          </EmptyState>
        </Panel>
      ) : (
        <>
          <WaitsForKey held={key}>Unlock it to read and append entries.</WaitsForKey>
          {about.isPending && !locked && <Loading what="the ledger" />}
          {stranger && <NoRole n={n} user={key} />}
          {about.error && !stranger && <ProblemView error={about.error} retry={() => void about.refetch()} />}
          {known && !locked && <List key={ledger.id} {...page} ledger={ledger} user={key} appended={appended} />}
          <Panel title="Your key" actions={addKey}>
            <CallerChoice n={n} caller={caller} required />
            {known && (
              <p className="muted">
                Roles in this ledger: {plain(roles.join(', '))}.{' '}
                {roles.includes('Administrator') && (
                  <Link href={`/networks/${n.name}/access`}>Check who else has a role</Link>
                )}
              </p>
            )}
          </Panel>
        </>
      )}
      <details className="how">
        <summary>On the command line</summary>
        <Cli line={appendAndList(n.status.appUri)} />
      </details>
      {known && (
        <Append
          ledger={ledger}
          isPrivate={known.ledgerType === 'Private'}
          open={!!now.append}
          onClose={() => set({ append: '' })}
          onDone={entry => {
            setAppended(entry)
            set({ append: '', entry: entry.transactionId })
            void queries.invalidateQueries({ queryKey: ['entries'] })
          }}
        />
      )}
      {known && !locked && (
        <Notarize
          key={ledger.id}
          ledger={ledger}
          pin={page.trust.pin}
          isPrivate={known.ledgerType === 'Private'}
          refusal={refusal}
          open={!!now.file}
          onOpen={open => set({ file: open ? 'new' : '' })}
        />
      )}
      {adding && <NewUser network={n.name} caller={caller} onClose={() => setAdding(false)} />}
    </>
  )
}
