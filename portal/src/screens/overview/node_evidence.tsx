// The evidence of a node in the trust panel, verified in this browser.
import { useRef, useState } from 'react'
import * as api from '../../api/portal'
import { deployed } from '../../changes/bundle'
import { base64, hex } from '../../crypto/bytes'
import type { Pin } from '../../crypto/db'
import { Button, Drop, Mark } from '../../ui/ui'
import { Verifier, type EvidenceVerdict, type NodeResponses } from '../../verify/verifier'
import { FileChanged, readBase64 } from '../../verify/chosen_file'
import { Verdict } from '../../verify/steps'

interface NodeRow {
  nodeId: string
  status: string
  certificate?: string
}

// fetchResponses asks one node for all that the verifier checks. The managed service passes the responses
// on: only the node's evidence, its certificate and its record of the key's holders are proven.
async function fetchResponses(n: api.Network, serviceCertificate: string): Promise<NodeResponses> {
  const nodes = (await api.node<{ value: NodeRow[] }>(n.name, 'gov/service/nodes')).body.value
  const running = (n.status.nodes ?? []).filter(x => x.health === 'Ok').map(x => x.nodeId)
  const one = nodes.find(x => x.status === 'Trusted' && x.certificate && running.includes(x.nodeId))
  if (!one) throw new Error('No trusted node responds.')
  const nonce = crypto.getRandomValues(new Uint8Array(32))
  const get = async <T,>(path: string) => (await api.node<T>(n.name, path, one.nodeId)).body
  const [attestation, all, joinPolicy, constitution, version, keyHolders] = await Promise.all([
    get<unknown>(`node/attestations/self?nonce=${hex(nonce)}`),
    get<unknown>('node/attestations'),
    get<unknown>('gov/service/join-policy'),
    get<string>('gov/service/constitution'),
    get<{ application?: string }>('node/version').catch(() => undefined),
    api.nodeOrNone<unknown>(n.name, `node/key_holders?nonce=${hex(nonce)}`, one.nodeId),
  ])
  const out: NodeResponses = {
    nodeCertificate: one.certificate!,
    serviceCertificate,
    attestation,
    nonce: base64(nonce),
    nodes: all,
    keyHolders,
    joinPolicy,
    constitution,
    native: version?.application === 'native',
  }
  if (out.native) return out
  const { endpoints, modules } = await deployed(n.name, one.nodeId)
  out.endpoints = { endpoints }
  out.modules = Object.fromEntries(Object.entries(modules).map(([name, text]) => [name.slice(1), text]))
  return out
}

export function NodeEvidence({ n, pin, up }: { n: api.Network; pin: Pin; up: boolean }) {
  const [policy, setPolicy] = useState<File>()
  const [round, setRound] = useState(0) // of the input
  const [verdict, setVerdict] = useState<EvidenceVerdict>()
  const [problem, setProblem] = useState('')
  const [busy, setBusy] = useState(false)
  const verifier = useRef<Verifier>(undefined)
  const verify = async () => {
    setBusy(true)
    setProblem('')
    setVerdict(undefined)
    try {
      verifier.current ??= new Verifier()
      setVerdict(
        await verifier.current.service({
          answers: await fetchResponses(n, pin.certificate),
          serviceCert: pin.certificate,
          policy: policy && (await readBase64(policy)),
          allowVirtual: false,
        }),
      )
    } catch (e) {
      setProblem(e instanceof Error ? e.message : String(e))
      if (e instanceof FileChanged) {
        setPolicy(undefined)
        setRound(round + 1)
      }
    }
    setBusy(false)
  }
  return (
    <li>
      <span>
        <Mark kind={verdict?.hardware && verdict.accepted ? 'verified' : verdict ? 'unverifiable' : 'reported'} />
      </span>
      <div className="body stack">
        <div>
          <b>Attestation</b> {verdict ? '' : 'What a node proves about the code that it runs'}
        </div>
        <details>
          <summary>Compare with a policy file</summary>
          <Drop
            key={round}
            label="Policy file"
            onFiles={([f]) => {
              setPolicy(f)
              setVerdict(undefined)
            }}
          />
        </details>
        <div className="row">
          <Button onPress={verify} disabled={busy || !up}>
            {busy ? 'Verifying…' : 'Verify the evidence'}
          </Button>
        </div>
        <div aria-live="polite">
          {problem && <p className="error">{problem}</p>}
          {verdict && <Verdict v={verdict} />}
          {verdict && (
            <p className="small muted">
              The managed service passed on the join policy, the constitution and the application. To get them from the
              node itself, use the command line.
            </p>
          )}
        </div>
      </div>
      <span />
    </li>
  )
}
