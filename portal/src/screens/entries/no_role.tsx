// What a key needs before it may read a ledger.
import { useState } from 'react'
import { Link, useLocation } from 'wouter'
import type * as api from '../../api/portal'
import type { Held } from '../../crypto/keys'
import { propose } from '../../intents'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { Button, Facts, Identifier, Panel, Segments, plain } from '../../ui/ui'
import { ROLES, userIdOf } from './ledger'
import { ForVoters } from '../../network/voter'

export function NoRole({ n, user }: { n: api.Network; user: Held }) {
  const [, go] = useLocation()
  const [role, setRole] = useState('Contributor')
  const [signing, setSigning] = useState(false)
  const id = userIdOf(user.memberId)
  const action = { name: 'set_ledger_user', args: { user_id: id, roles: [role] } }
  return (
    <Panel title={`${plain(user.label)} needs a role to read this ledger`}>
      <Facts rows={[['User ID', <Identifier value={id} label="the user ID" whole />]]} />
      <p className="prose">
        Send this ID to an Administrator of the ledger, who can{' '}
        <Link href={`/networks/${n.name}/access`}>give it a role</Link> at once. Or a member proposes the role, and
        members vote.
      </p>
      <ForVoters>
        <div className="row">
          <Segments label="Role" value={role} onChange={setRole} options={ROLES.map(name => ({ value: name, name }))} />
          <Button onPress={() => setSigning(true)}>Propose this role</Button>
        </div>
      </ForVoters>
      {signing && (
        <SignDialog
          network={n.name}
          title={`Propose a role for ${plain(user.label)}`}
          open
          onClose={() => setSigning(false)}
          make={() => toSign('proposal', propose(n.status.appUri, [action]))}
          onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
        />
      )}
    </Panel>
  )
}
