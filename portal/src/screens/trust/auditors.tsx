import { useQuery } from '@tanstack/react-query'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import { hex, sha256, unbase64, utf8 } from '../../crypto/bytes'
import { origins, type Pin } from '../../crypto/db'
import { Certificate } from '../../../../clients/typescript/src/x509'
import { Button, Cli, Identifier, Mark, ReadState, count, dateTime, download, plain } from '../../ui/ui'
import { silence } from '../../network/state'
import { ownTrustFile } from '../../network/trust'
import { NodeEvidence } from './node_evidence'

interface NodeInfo {
  nodeId: string
  status: string
  certificate?: string
}
interface JoinPolicy {
  [platform: string]: {
    measurements?: unknown[] | Record<string, unknown>
    hostData?: unknown[] | Record<string, unknown>
  }
}

// ForAuditors lists the facts that trust in the service rests on, each with its source.
export function ForAuditors({ n, pin, up }: { n: api.Network; pin: Pin; up: boolean }) {
  const q = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'trust', pin.key],
    enabled: up,
    queryFn: async () => {
      const [nodes, policy, constitution] = await Promise.all([
        api.node<{ value: NodeInfo[] }>(n.name, 'gov/service/nodes').then(r => r.body.value),
        api.node<JoinPolicy>(n.name, 'gov/service/join-policy').then(r => r.body),
        api.node<string | { constitution?: string }>(n.name, 'gov/service/constitution').then(r => r.body),
      ])
      const service = Certificate.fromPEM(pin.certificate)
      const trusted = nodes.filter(x => x.status === 'Trusted')
      const endorsed = (
        await Promise.all(
          trusted.map(async x => {
            try {
              const cert = Certificate.fromPEM(x.certificate!)
              return (await cert.isSignedBy(service.key)) && cert.key.fingerprint === x.nodeId
            } catch {
              return false
            }
          }),
        )
      ).filter(Boolean).length
      const text =
        typeof constitution === 'string' ? constitution : (constitution.constitution ?? JSON.stringify(constitution))
      return { trusted: trusted.length, endorsed, policy, digest: hex(await sha256(utf8(text))) }
    },
  })
  const d = q.data
  const missing = q.isLoading ? '…' : 'not known'
  const own = ownTrustFile(pin)
  const unsigned = pin.approved && pin.trustFile?.key !== pin.key
  const source = ['by you', 'check code'].includes(pin.how) && !unsigned ? 'verified' : 'reported'
  const saveSuccessions = () => download('successions.json', unbase64(own!.successions!), 'application/json')
  return (
    <details className="panel more">
      <summary>Details for auditors</summary>
      <div className="stack">
        <ReadState q={q} off={silence(n)} />
        <ol className="steps">
          <li>
            <span>
              <Mark kind={source} />
            </span>
            <div className="body">
              <b>Identity</b> <Identifier value={pin.key} label="the fingerprint" />
              <div className="small muted">
                {pin.succeeded || pin.approved
                  ? `Follows a recovery. The earlier pin: ${origins[pin.how]}`
                  : `Pinned on ${dateTime(pin.at, 'date')}: ${origins[pin.how]}`}
              </div>
            </div>
            <span />
          </li>
          {own && (
            <li>
              <span>
                <Mark kind={source} />
              </span>
              <div className="body">
                <b>Floor</b> Every accepted history contains transaction {own.consortium.floor.transaction_id}
              </div>
              <span />
            </li>
          )}
          <li>
            <span>
              <Mark kind={d && d.endorsed === d.trusted && d.trusted > 0 ? 'verified' : 'reported'} />
            </span>
            <div className="body">
              <b>Nodes</b>{' '}
              {d ? `${d.endorsed} of ${d.trusted} trusted nodes have a certificate signed by this identity` : missing}
              <div className="small muted">
                Only the certificates are checked. The managed service reports which nodes there are.
              </div>
            </div>
            <span />
          </li>
          <NodeEvidence n={n} pin={pin} up={up} />
          <li>
            <span>
              <Mark kind="reported" />
            </span>
            <div className="body">
              <b>Join policy</b> {d ? <Policy policy={d.policy} /> : missing}
            </div>
            <span />
          </li>
          <li>
            <span>
              <Mark kind="reported" text="this browser computed the digest from the reported text" />
            </span>
            <div className="body">
              <b>Constitution</b>
              <details>
                <summary>SHA-256 of its text</summary>
                {d ? <Identifier value={d.digest} label="the digest" /> : missing}
              </details>
            </div>
            <span />
          </li>
        </ol>
        {own?.successions && (
          <div className="row">
            <Button onPress={saveSuccessions}>Download successions.json</Button>
            <span className="small muted">To verify files offline, the trust file needs these signatures.</span>
          </div>
        )}
        <details className="how">
          <summary>On the command line</summary>
          <div className="stack">
            <Cli line={commands.writePolicy(n.status.appUri)} />
            <Cli line={commands.verifyIdentity(n.status.appUri)} />
          </div>
        </details>
      </div>
    </details>
  )
}

// listed returns what a part of the policy allows: a list, an object by value, or a minimum.
const listed = (v: unknown): string[] =>
  Array.isArray(v)
    ? v.map(x => (typeof x === 'string' ? x : JSON.stringify(x)))
    : v && typeof v === 'object'
      ? Object.entries(v).map(([key, value]) => (typeof value === 'boolean' ? `${key}=${value}` : key))
      : typeof v === 'number'
        ? [String(v)]
        : []

const platforms: Record<string, string> = {
  snp: 'AMD SEV-SNP',
  tdx: 'Intel TDX',
  azureCvm: "Azure's confidential VMs",
  sgx: 'Intel SGX',
  virtual: 'virtual nodes',
}

// Policy says which code may join as a node.
function Policy({ policy }: { policy: JoinPolicy }) {
  const rows = Object.entries(policy).flatMap(([platform, p]) =>
    Object.entries(p ?? {}).flatMap(([kind, v]) => listed(v).map(value => ({ platform, kind, value }))),
  )
  if (!rows.length) return <>allows no code</>
  return (
    <details>
      <summary>{count(rows.length, 'value')} that nodes must match</summary>
      <ul className="tight">
        {rows.map(r => (
          <li key={r.platform + r.kind + r.value}>
            {platforms[r.platform] ?? plain(r.platform)}, {r.kind.replace(/([A-Z])/g, c => ` ${c.toLowerCase()}`)}:{' '}
            <Identifier value={plain(r.value)} />
          </li>
        ))}
      </ul>
    </details>
  )
}
