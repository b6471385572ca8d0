// The panel with code that calls this network.
import { useQuery } from '@tanstack/react-query'
import { useId, useMemo, useState } from 'react'
import { Link } from 'wouter'
import * as api from '../api/portal'
import { makeUser } from '../commands'
import { originOf, useEndpoints } from '../network/endpoints'
import { isLedger } from '../network/kind'
import type { PageProps } from '../network/page'
import { outage, ready } from '../network/state'
import { ownTrustFile } from '../network/trust'
import {
  Address,
  Facts,
  Button,
  Check,
  Copyable,
  Drop,
  Loading,
  Mark,
  Panel,
  Segments,
  download,
  plain,
} from '../ui/ui'
import { unbase64 } from '../crypto/bytes'
import { run } from '../trust/tasks'
import { readBase64 } from '../verify/chosen_file'
import { firstOf, ledgerRequests, requestsOf } from './requests'
import { snippets, trustFileName, type Language } from './snippets'
import { useTrustFileDownload } from './trust_file'

const files = { Go: 'main.go', TypeScript: 'main.mts (or main.mjs)', Python: 'main.py' }

async function hasVirtualNodes(network: string) {
  type Node = { status: string; quoteInfo?: { format?: string } }
  const nodes = (await api.node<{ value: Node[] }>(network, 'gov/service/nodes')).body.value
  return nodes.some(x => x.status === 'Trusted' && x.quoteInfo?.format === 'Insecure_Virtual')
}

const useHasVirtualNodes = (n: api.Network) =>
  useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'has virtual nodes'],
    queryFn: () => hasVirtualNodes(n.name),
    enabled: ready(n) > 0,
  })

export function Connect(p: PageProps) {
  const { n } = p
  const { pin } = p.trust
  const { button, warning } = useTrustFileDownload(p)
  const virtual = useHasVirtualNodes(n)
  const root = useEndpoints(n).data?.['/'] as { GET?: unknown } | undefined
  const origin = originOf(n)
  if (!origin || !pin) return null
  // Only the pinned certificate: curl would trust any other in the same file.
  const save = () => download('service_cert.pem', pin.certificate)
  const identityService = n.status.identityServiceUri || `${location.origin}/ledgerIdentity/${n.name}`
  return (
    <Panel title="Connect" actions={button}>
      {warning}
      <Facts rows={[['Address', <Address value={origin} label="the address" />]]} />
      {!!root?.GET && ready(n) > 0 && !outage(n) && (
        <p className="muted">
          <a href={`${origin}/app/`} target="_blank" rel="noreferrer">
            Open the application
          </a>
          . Your browser will warn of the network’s certificate: for real data,{' '}
          <Link href="/docs/develop/javascript#serve-a-web-page">serve the page yourself</Link>.
        </p>
      )}
      {virtual.data && (
        <p className="muted">
          This network has virtual nodes, so {n.attached ? 'each of its hosts' : 'its operator'} can read what you send.{' '}
          <Mark kind="reported" />
        </p>
      )}
      <details>
        <summary>Code for a client</summary>
        <div className="stack">
          <Code n={n} origin={origin} trustFile={ownTrustFile(pin)?.file} />
          {!n.personal && (
            <Facts
              rows={[
                ['Identity service', <Address value={identityService} label="the address of the identity service" />],
              ]}
            />
          )}
          <div className="row">
            <Button onPress={save}>Download service_cert.pem</Button>
          </div>
        </div>
      </details>
    </Panel>
  )
}

async function saveWithCode(trustFile: string | undefined, policy: File) {
  if (!trustFile) throw new Error('This browser has no trust file for this network yet: see the page Trust.')
  const file = await run('addCode', { trustFile, policy: await readBase64(policy) })
  download(trustFileName(true), unbase64(file), 'application/json')
}

function Code({ n, origin, trustFile }: { n: api.Network; origin: string; trustFile?: string }) {
  const id = useId()
  const [language, setLanguage] = useState<Language>('curl')
  const [chosen, choose] = useState('')
  const [wantsPolicy, setPolicy] = useState<boolean>()
  const endpoints = useEndpoints(n)
  const virtual = useHasVirtualNodes(n)
  const ledger = isLedger(n)
  const requests = useMemo(() => (ledger ? ledgerRequests : requestsOf(endpoints.data)), [ledger, endpoints.data])
  if (endpoints.isLoading || virtual.isLoading) return <Loading what="the endpoints" />
  const request = requests.find(r => r.id === chosen) ?? (ledger ? requests[0]! : firstOf(requests))
  const policy = wantsPolicy ?? !virtual.data
  return (
    <>
      <div className="row connect">
        <Segments
          label="Language"
          value={language}
          onChange={setLanguage}
          options={(Object.keys(snippets) as Language[]).map(name => ({ value: name, name }))}
        />
        <label className="sr" htmlFor={id}>
          Endpoint
        </label>
        <select id={id} value={request.id} onChange={e => choose(e.target.value)}>
          {requests.map(r => (
            <option key={r.id} value={r.id}>
              {plain(r.id)}
            </option>
          ))}
        </select>
        <Check value={policy} onChange={setPolicy}>
          Check the nodes’ code
        </Check>
      </div>
      <Copyable label="The snippet" text={snippets[language]({ origin, policy }, request)} />
      <ul className="tight muted">
        {!endpoints.data && !ledger && <li>Cannot read the application’s endpoints now, so this is a built-in one.</li>}
        <li>
          {language === 'curl' ? (
            'Run this beside service_cert.pem. Unlike the clients, curl verifies no receipt, and follows no recovery.'
          ) : (
            <>
              <Link href="/docs/develop/calling#the-first-write">Install the client</Link>, and run this as{' '}
              {files[language]} beside {trustFileName(policy)}.
            </>
          )}
        </li>
        {ledger && (
          <>
            <li>
              Create the key with <code>{makeUser()}</code>, and{' '}
              <Link href={`/networks/${n.name}/proposals/new?action=set_ledger_user`}>propose a role for it</Link>.
            </li>
            <li>
              The{' '}
              <Link href="/docs/ledger/administer#connect-the-sdks-of-azure">SDKs of Azure Confidential Ledger</Link>{' '}
              work too, and so does the <Link href="/docs/ledger/start">command line</Link>.
            </li>
          </>
        )}
        {request.files === 'user0' && !ledger && (
          <li>
            Create the key with <code>{makeUser()}</code>, and{' '}
            <Link href={`/networks/${n.name}/proposals/new?action=set_user`}>propose its user</Link>. The application
            may need a role in the user’s data.
          </li>
        )}
        {request.files === 'member0' && <li>This endpoint needs a member’s certificate and key.</li>}
        {request.token && <li>Set TOKEN to a JWT of an issuer that members trust.</li>}
        {policy && (
          <li>
            <Link href="/docs/security/attestation#write-the-policy-file">Write policy.json</Link> from sources that you
            trust. It says which code may see your data.
          </li>
        )}
      </ul>
      {policy && language !== 'curl' && (
        <Drop
          label={`Choose policy.json to download ${trustFileName(true)}`}
          onFiles={([f]) => f && saveWithCode(trustFile, f)}
        />
      )}
    </>
  )
}
