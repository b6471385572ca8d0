// The evidence of a node on the page Trust, verified in this browser.
import { useRef, useState } from 'react'
import * as api from '../../api/portal'
import { deployed } from '../../changes/bundle'
import { base64, hex } from '../../crypto/bytes'
import type { Pin } from '../../crypto/db'
import { Button, Drop, Mark } from '../../ui/ui'
import { Verifier, type NodeResponses, type Step } from '../../verify/verifier'
import { readBase64 } from '../../verify/chosen_file'
import { Verdict, kindOfEvidence } from '../../verify/steps'
import { VerdictBox, useVerification } from '../../verify/verdict'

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

// The command line gets these over TLS from the attested node. Here they are the word of the managed service, so a
// match with the policy gets no tick.
const RELAYED = ['join policy', 'nodes', 'constitution', 'application']
const asRelayed = (s: Step): Step => (s.result === 'ok' && RELAYED.includes(s.name) ? { ...s, result: 'unproven' } : s)

export function NodeEvidence({ n, pin, up }: { n: api.Network; pin: Pin; up: boolean }) {
  const [policy, setPolicy] = useState<File>()
  const [round, setRound] = useState(0) // of the input
  const verifier = useRef<Verifier>(undefined)
  const judge = async () => {
    verifier.current ??= new Verifier()
    const signed = policy && (await api.nodeOrNone(n.name, 'gov/service/successions'))
    return verifier.current.service({
      successions: signed ? btoa(JSON.stringify(signed)) : undefined,
      answers: await fetchResponses(n, pin.certificate),
      serviceCert: pin.certificate,
      policy: policy && (await readBase64(policy)),
      allowVirtual: false,
    })
  }
  const clearFiles = () => {
    setPolicy(undefined)
    setRound(round + 1)
  }
  const { start, busy, problem, value: verdict } = useVerification(judge, [n.name, pin.key, policy], clearFiles)
  const kind = verdict && kindOfEvidence(verdict)
  return (
    <li>
      <span>
        <Mark kind={kind === 'verified' ? 'verified' : verdict ? 'unverifiable' : 'reported'} />
      </span>
      <div className="body stack">
        <div>
          <b>Attestation</b> {verdict ? '' : 'What a node proves about the code that it runs'}
        </div>
        <details>
          <summary>Compare with a policy file</summary>
          <Drop key={round} label="Policy file" onFiles={([f]) => setPolicy(f)} />
        </details>
        <div className="row">
          <Button onPress={start} disabled={busy || !up}>
            {busy ? 'Verifying…' : 'Verify the evidence'}
          </Button>
        </div>
        <div aria-live="polite">
          {problem && <p className="error">{problem}</p>}
          {verdict && (
            <VerdictBox kind={kind}>
              <Verdict v={{ ...verdict, steps: verdict.steps.map(asRelayed) }} />
            </VerdictBox>
          )}
          {verdict && (
            <p className="small muted">
              The managed service passed on the list of nodes, the join policy, the constitution and the application. To
              get them from the node itself, use the command line.
            </p>
          )}
        </div>
      </div>
      <span />
    </li>
  )
}
