import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import { Link, useLocation } from 'wouter'
import { issuersQuery, type JWK } from '../../api/issuers'
import * as api from '../../api/portal'
import { text, unbase64 } from '../../crypto/bytes'
import { certificateEnd, parsePEMCertificate } from '../../crypto/x509'
import * as commands from '../../commands'
import { expiryOf } from '../../expiry'
import { propose, type Action } from '../../intents'
import { ActionDialog } from '../../propose/dialog'
import {
  Cli,
  EmptyState,
  Field,
  Icon,
  Loading,
  Mark,
  Name,
  Notice,
  Panel,
  ProblemView,
  Table,
  Title,
  count,
  dateTime,
  plain,
} from '../../ui/ui'
import { isLedger } from '../../network/kind'
import { Crumb, type PageProps } from '../../network/page'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { VoterButton } from '../../network/voter'
import { removeUser, usersWithKeyOf } from '../../user_keys'
import { MissingAudience } from './audience'
import { ReplaceUserKey } from './replace_user_key'

// userName returns the name in a user's data or certificate.
function userName(u: api.User): string {
  const d = api.dataOfUser(u)
  for (const key of ['name', 'identifier']) if (typeof d[key] === 'string') return plain(d[key])
  try {
    return plain(parsePEMCertificate(u.certificate).subject.replace(/^CN=/, ''))
  } catch {
    return u.userId.slice(0, 8)
  }
}

// dataWords writes an object as "branch: Zürich, isAdmin: yes".
const dataWords = (u: api.User) =>
  Object.entries(api.dataOfUser(u))
    .map(
      ([k, x]) =>
        `${plain(k)}: ${x === true ? 'yes' : x === false ? 'no' : plain(typeof x === 'string' ? x : JSON.stringify(x))}`,
    )
    .join(', ')

const expiry = (u: api.User) => expiryOf(certificateEnd(u.certificate))

// A ledger has users of its own: ledgerUsers is their panel.
export function Access({ n, ledgerUsers }: PageProps & { ledgerUsers: ReactNode }) {
  const key = ['network', n.name.toLowerCase()]
  const [, go] = useLocation()
  const users = useQuery({
    queryKey: [...key, 'users'],
    queryFn: () => api.users(n.name),
  })
  const jwk = useQuery(issuersQuery(n.name))
  const [adding, setAdding] = useState(false)
  const [replacing, setReplacing] = useState<api.User>()
  const [actions, setActions] = useState<Action[]>()
  const [token, setToken] = useState('')
  const ledger = isLedger(n)
  // A removal ends the key, under each of its certificates.
  const remove = async (user: api.User) => {
    const others = (await usersWithKeyOf(users.data ?? [], user.certificate)).filter(u => u.userId !== user.userId)
    setActions([user, ...others].map(u => removeUser(u.userId)))
  }
  const form = (action: string) => go(`/networks/${n.name}/proposals/new?action=${action}`)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        actions={
          <VoterButton kind="primary" onPress={() => (ledger ? form('set_ledger_user') : setAdding(true))}>
            Add user
          </VoterButton>
        }
      >
        Users and tokens
      </Title>
      {!ledger && users.data?.some(expiry) && (
        <Notice tone="attention">
          <p>
            The marked users need a <Link href="/docs/operate/monitoring">renewed certificate</Link>. With a user’s
            files, run:
          </p>
          <Cli line={commands.renewUser(n.status.appUri)} />
        </Notice>
      )}
      {ledger ? (
        ledgerUsers
      ) : (
        <Panel
          flush
          title={
            <>
              Users <Mark kind="reported" />
            </>
          }
        >
          {users.isLoading && <Loading what="the users" />}
          {users.error && <ProblemView error={users.error} retry={() => void users.refetch()} />}
          {users.data && (
            <Table
              label="Users"
              rows={users.data}
              id={u => u.userId}
              empty={
                <EmptyState icon="access" title="No users">
                  Depending on its policies, an endpoint also accepts members, tokens or everybody.
                </EmptyState>
              }
              columns={[
                {
                  kind: 'name',
                  name: 'User',
                  value: userName,
                  cell: u => expiry(u) && <span className="tag">{expiry(u)}</span>,
                },
                {
                  kind: 'text',
                  name: 'Data',
                  exact: true,
                  cell: u => dataWords(u) || <span className="muted">none</span>,
                },
                { kind: 'identifier', name: 'User ID', value: u => u.userId, folded: true },
                {
                  kind: 'time',
                  name: 'Certificate until',
                  value: u => certificateEnd(u.certificate),
                  only: 'date',
                  bare: true,
                  none: 'unknown',
                  extra: true,
                },
                {
                  kind: 'actions',
                  name: 'Actions',
                  width: 300,
                  cell: u => (
                    <>
                      <VoterButton kind="quiet" onPress={() => setReplacing(u)}>
                        Replace key
                      </VoterButton>
                      <VoterButton kind="quiet" onPress={() => void remove(u)}>
                        Propose removal
                      </VoterButton>
                    </>
                  ),
                },
              ]}
            />
          )}
        </Panel>
      )}
      <div className="cols">
        <Panel title="Token issuers" actions={<Mark kind="reported" />}>
          {jwk.isLoading && <Loading what="the issuers" />}
          {jwk.error && <ProblemView error={jwk.error} retry={() => void jwk.refetch()} />}
          {jwk.data && Object.keys(jwk.data.issuers ?? {}).length === 0 && (
            <EmptyState slim>No token issuers. The service accepts no tokens.</EmptyState>
          )}
          <ul className="steps">
            {Object.entries(jwk.data?.issuers ?? {}).map(([name, i]) => {
              const keys = Object.values(jwk.data?.keys ?? {})
                .flat()
                .filter(k => k.issuer === name).length
              return (
                <li key={name}>
                  <Icon name="access" />
                  <div className="body">
                    <b>
                      <Name>{name}</Name>
                    </b>
                    <div className="small muted">
                      {count(keys, 'key')}
                      {i.autoRefresh ? ', fetched by the primary' : ', set by proposal'}
                      {i.audiences && `, for ${plain(i.audiences.join(', '))}`}
                    </div>
                    {!i.audiences && !ledger && (
                      <MissingAudience name={name} issuer={i} onPropose={action => setActions([action])} />
                    )}
                  </div>
                  <VoterButton
                    kind="quiet"
                    onPress={() => setActions([{ name: 'remove_jwt_issuer', args: { issuer: name } }])}
                  >
                    Propose removal
                  </VoterButton>
                </li>
              )
            })}
          </ul>
          <div className="row">
            <VoterButton
              onPress={() => form(ledger ? 'set_jwt_issuer&action=set_ledger_token_issuer' : 'set_jwt_issuer')}
            >
              Add token issuer
            </VoterButton>
          </div>
          <details className="how">
            <summary>On the command line</summary>
            <Cli line={commands.addTokenIssuer(n.status.appUri)} />
          </details>
        </Panel>
        <Panel title="Check a token">
          <Field
            label="Token"
            rows={3}
            value={token}
            onChange={setToken}
            hint="Decoded in this page and not sent. The signature is not checked"
          />
          {token.trim() && <TokenVerdict token={token.trim()} jwk={jwk.data} />}
          {ledger && <p className="hint">A ledger also checks the token’s issuer and audience, and its user’s role.</p>}
        </Panel>
      </div>
      {adding && (
        <ActionDialog
          n={n}
          name="set_user"
          title="Add user"
          onClose={() => setAdding(false)}
          onDone={id => go(`/networks/${n.name}/proposals/${id}`)}
        >
          <details className="how">
            <summary>Create a key and a certificate</summary>
            <Cli line={commands.makeUser()} />
          </details>
        </ActionDialog>
      )}
      {replacing && (
        <ReplaceUserKey
          n={n}
          id={replacing.userId}
          name={userName(replacing)}
          onClose={() => setReplacing(undefined)}
          onDone={id => go(`/networks/${n.name}/proposals/${id}`)}
        />
      )}
      {actions && (
        <SignDialog
          network={n.name}
          title="Propose"
          open
          onClose={() => setActions(undefined)}
          make={() => toSign('proposal', propose(n.status.appUri, actions))}
          onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
          names={Object.fromEntries(users.data?.map(u => [u.userId, userName(u)]) ?? [])}
        />
      )}
    </>
  )
}

function TokenVerdict({ token, jwk }: { token: string; jwk?: JWK }) {
  let head: Record<string, unknown>, claims: Record<string, unknown>
  try {
    const [h, c] = token.replace(/^Bearer\s+/i, '').split('.')
    head = JSON.parse(text(unbase64(h!)))
    claims = JSON.parse(text(unbase64(c!)))
    if (!head || !claims) throw new Error('A part is null.')
  } catch {
    return <p className="error">Not a JSON Web Token. Paste its three parts, separated by dots.</p>
  }
  const keys = jwk?.keys?.[String(head.kid)] ?? []
  const reasons: string[] = []
  if (!keys.length) reasons.push(`unknown key ID “${plain(String(head.kid))}”`)
  const now = Date.now() / 1000
  if (typeof claims.exp === 'number' && claims.exp < now) reasons.push(`expired on ${dateTime(claims.exp * 1000)}`)
  const leeway = 30 // seconds by which a node accepts a token early
  if (typeof claims.nbf === 'number' && claims.nbf > now + leeway)
    reasons.push(`not valid before ${dateTime(claims.nbf * 1000)}`)
  if (keys.length && !keys.some(k => (k.constraint || k.issuer) === claims.iss))
    reasons.push(`the key belongs to another issuer than “${plain(String(claims.iss))}”`)
  const named = ['*', claims.aud].flat()
  const isMeant = (issuer: string): boolean => jwk?.issuers?.[issuer]?.audiences?.some(a => named.includes(a)) ?? true
  if (keys.length && !keys.some(k => isMeant(k.issuer))) reasons.push('its audience is another service')
  return (
    <>
      {reasons.length ? (
        <p className="error">Rejected: {reasons.join('; ')}.</p>
      ) : (
        <p>
          Accepted by the policy <code>jwt</code> if the signature is valid.
        </p>
      )}
      <pre>{plain(JSON.stringify({ head, claims }, null, 2))}</pre>
    </>
  )
}
