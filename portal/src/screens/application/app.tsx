import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { useLocation } from 'wouter'
import { previewDraft } from '../../api/governance'
import * as api from '../../api/portal'
import { readText } from '../../crypto/textfile'
import * as commands from '../../commands'
import { propose } from '../../intents'
import {
  Button,
  Cli,
  Drop,
  EmptyState,
  Loading,
  Mark,
  Panel,
  ProblemView,
  Table,
  Title,
  bytes,
  plain,
} from '../../ui/ui'
import { bundleOf, checkBundle, currentBundle, endpointsOf, modulesOf, type Bundle } from '../../changes/bundle'
import { filesOf } from '../../changes/app_changes'
import { AppDiff, Origin } from '../../changes/app_diff'
import { FullText, LoadFaults, Migration } from '../../changes/changes'
import { splitSource, type Texts } from '../../changes/source'
import { Crumb, type PageProps } from '../../network/page'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { lacks } from '../../network/kind'
import { StalledMigration } from './stalled_migration'
import { Versions } from './versions'
import { ForVoters } from '../../network/voter'

const Files = ({ files }: { files: Texts }) =>
  Object.entries(files).map(([name, text]) => (
    <details key={name}>
      <summary className="mono">
        {plain(name)} <span className="muted">{bytes(text.length)}</span>
      </summary>
      <FullText text={text} />
    </details>
  ))

function Code({ modules }: { modules: Texts }) {
  const { code, source } = useMemo(() => splitSource(filesOf(modules)), [modules])
  return (
    <>
      <Files files={code} />
      {source && (
        <details>
          <summary>Source, as its proposer states it</summary>
          <div className="stack">
            <Origin source={source} />
            <Files files={source.files} />
          </div>
        </details>
      )}
    </>
  )
}

export function AppPage({ n }: PageProps) {
  const [, go] = useLocation()
  const key = ['network', n.name.toLowerCase()]
  const now = useQuery({ queryKey: [...key, 'bundle'], queryFn: () => currentBundle(n.name) })
  const application = useQuery({
    queryKey: [...key, 'application'],
    queryFn: async () => (await api.node<{ application?: string }>(n.name, 'node/version')).body.application ?? '',
  }).data
  const [bundle, setBundle] = useState<Bundle>()
  const [problem, setProblem] = useState('')
  const [signing, setSigning] = useState(false)
  const faults = bundle ? checkBundle(bundle, application) : []
  const bad = faults.length > 0
  const actions = [{ name: 'set_js_app', args: { bundle } }]
  const [files, setFiles] = useState(0) // counts them, since a bundle is too large for a key
  const loaded = useQuery({
    queryKey: ['draft', n.name.toLowerCase(), 'bundle', files],
    meta: { signed: true },
    queryFn: () => previewDraft(n.name, actions),
    enabled: bundle !== undefined && !bad && !n.refused?.govern,
    gcTime: 0,
    retry: false,
  })
  const loadFaults = loaded.data && 'faults' in loaded.data ? loaded.data.faults : undefined
  const migration = loaded.data && 'migration' in loaded.data ? loaded.data.migration : undefined
  const unloaded = loaded.data && 'refused' in loaded.data ? loaded.data.refused : loaded.error?.message
  const read = async (f: File | undefined) => {
    setProblem('')
    setBundle(undefined)
    setFiles(count => count + 1)
    if (!f) return
    try {
      setBundle(bundleOf(JSON.parse(await readText(f))))
    } catch (e) {
      const why = e instanceof SyntaxError ? `The file is not JSON: ${e.message}.` : (e as Error).message
      setProblem(plain(`Cannot read ${f.name}. ${why}`))
    }
  }
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Application</Title>
      <StalledMigration n={n} />
      <Panel
        flush
        title={
          <>
            Endpoints <Mark kind="reported" />
          </>
        }
      >
        {now.isLoading && (
          <div className="inset">
            <Loading what="the application" />
          </div>
        )}
        {now.error && <ProblemView error={now.error} retry={() => void now.refetch()} />}
        {now.data && (
          <Table
            label="Endpoints"
            rows={now.data.list}
            id={e => `${e.method} ${e.path}`}
            href={e => `/networks/${n.name}/console?${new URLSearchParams({ endpoint: `${e.method} ${e.path}` })}`}
            empty={
              <EmptyState icon="app" title="No application">
                A member proposes a bundle, and the members vote on it.
              </EmptyState>
            }
            columns={[
              { kind: 'text', name: 'Method', exact: true, value: e => e.method, width: 90 },
              { kind: 'name', name: 'Path', value: e => plain(e.path) },
              {
                kind: 'status',
                name: 'Callers',
                value: e => (e.access.includes('anybody') ? ['attention', 'anybody'] : ['healthy', plain(e.access)]),
                width: 190,
              },
              { kind: 'text', name: 'Effect', value: e => (e.writes ? 'reads and writes' : 'reads'), width: 160 },
              {
                kind: 'text',
                name: 'Function',
                cell: e => <span className="mono clip">{plain(e.handler)}</span>,
                value: e => e.handler,
                extra: true,
              },
            ]}
          />
        )}
      </Panel>
      <div className={bundle ? 'stack wide' : 'cols'}>
        <ForVoters>
          <Panel title="Deploy">
            <Drop label="Bundle" onFiles={([f]) => void read(f)}>
              <p className="hint">
                JSON, made by <code>{commands.buildApp()}</code>
              </p>
            </Drop>
            {problem && (
              <p className="error" role="alert">
                {problem}
              </p>
            )}
            {bundle !== undefined && (
              <>
                <ul className="tight">
                  {faults.map(f => (
                    <li key={f} className="error">
                      {plain(f)}
                    </li>
                  ))}
                </ul>
                <LoadFaults faults={loadFaults} />
                <Migration migration={migration} />
                {unloaded && <p className="hint">The modules were not loaded for a check: {plain(unloaded)}</p>}
                {!bad && (
                  <>
                    <h3>Changes</h3>
                    <AppDiff network={n.name} bundle={bundle} />
                  </>
                )}
              </>
            )}
            <div className="row">
              <Button
                kind="primary"
                disabled={!bundle || bad || loaded.isLoading || !!loadFaults}
                onPress={() => setSigning(true)}
              >
                Propose this version
              </Button>
            </div>
            <details className="how">
              <summary>On the command line</summary>
              <Cli line={commands.deployApp(n.status.appUri)} />
            </details>
          </Panel>
        </ForVoters>
        <Panel title="Code">
          {now.isLoading && <Loading what="the code" />}
          {now.error && !now.data && <p className="muted">Cannot read the code.</p>}
          {now.data && !Object.keys(now.data.modules).length && <p className="muted">No application is deployed.</p>}
          {now.data && <Code modules={now.data.modules} />}
          {now.data && now.data.endpoints.length > 0 && (
            <details className="how">
              <summary>Call an endpoint with curl</summary>
              <div className="stack">
                <p className="prose">
                  Replace {'{…}'} in a path by a value. If the policy needs a certificate, name the certificate and key
                  of a user or member.
                </p>
                {now.data.endpoints.slice(0, 20).map(e => (
                  <Cli key={e} line={commands.callEndpoint(e, n.status.appUri)} />
                ))}
              </div>
            </details>
          )}
        </Panel>
      </div>
      {application !== 'native' && !lacks(n, 'tables') && <Versions n={n} />}
      <SignDialog
        network={n.name}
        title="Propose this version"
        open={signing}
        onClose={() => setSigning(false)}
        make={() => toSign('proposal', propose(n.status.appUri, actions))}
        onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
      >
        <p className="prose">
          {endpointsOf(bundle).length} endpoints, {Object.keys(modulesOf(bundle)).length} modules. The application is
          deployed when members accept the proposal. The bundle goes into the public ledger, with any source that it
          has.
        </p>
      </SignDialog>
    </>
  )
}
