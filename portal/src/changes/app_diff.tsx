// What a bundle changes in the present application: by source file if both state their source, and by module.
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { TextChange } from '../ui/diffview'
import { Facts, Identifier, Notice, Table, count, plain, type Tone } from '../ui/ui'
import { currentApp, endpointChanges, openEndpoints, proposedApp, type App } from './app_changes'
import { Compared } from './compared'
import { changedTexts, splitSource, withoutLines, type Source, type TextPair } from './source'
import { SourceCheck, type Submitted } from './source_check'

const OPEN_MAX = 20 // of more changed files, all begin folded

const tones: Record<string, Tone> = { Added: 'healthy', Removed: 'failed', Changed: 'attention' }

type Version = App & ReturnType<typeof splitSource>

const versionOf = (app: App): Version => ({ ...app, ...splitSource(app.files) })

// withFiles returns the source, if it has other files than the modules.
const withFiles = (v?: Version) => (Object.keys(v?.source?.files ?? {}).length ? v?.source : undefined)

// AppDiff compares a bundle with the present application: the proposer sees what voters will see.
export function AppDiff({ network, bundle, proposal }: { network: string; bundle: unknown; proposal?: Submitted }) {
  const now = useQuery({
    queryKey: ['network', network.toLowerCase(), 'present-app'],
    meta: { signed: true },
    queryFn: () => currentApp(network),
  })
  const present = useMemo(() => now.data && versionOf(now.data), [now.data])
  const next = useMemo(() => {
    try {
      return versionOf(proposedApp(bundle))
    } catch {
      return undefined
    }
  }, [bundle])
  if (!next) return <Notice tone="attention">The bundle is malformed, so there is nothing to compare.</Notice>
  const { opened, still } = openEndpoints(present, next)
  return (
    <div className="stack app-diff">
      {!now.isLoading && opened.length > 0 && (
        <Notice tone="attention">
          <b>Anybody could call {opened.length === 1 ? 'this endpoint' : 'these endpoints'}, without signing in:</b>
          <p>{plain(opened.join(', '))}</p>
        </Notice>
      )}
      {/* The managed service reports the present application, and must not be able to hide these. */}
      {now.isLoading && opened.length > 0 && <p className="muted">Open to anybody: {plain(opened.join(', '))}</p>}
      {still.length > 0 && <p className="muted">Open to anybody, as before: {plain(still.join(', '))}</p>}
      {proposal && !now.isLoading && (
        <SourceCheck
          proposal={proposal}
          now={withFiles(next) && withFiles(present) && present?.files}
          next={next.files}
        />
      )}
      {!proposal && next.source && (
        <p className="muted">The bundle states this source. Members can verify it on the proposal.</p>
      )}
      {next.source && <Origin source={next.source} />}
      {now.isLoading && <p className="muted">Reading the present application…</p>}
      {now.error && (
        <Notice tone="attention">Cannot read the present application, so there is nothing to compare with.</Notice>
      )}
      {present && (
        <Compared what="application">
          <Endpoints now={present} next={next} />
          <Code now={present} next={next} />
        </Compared>
      )}
    </div>
  )
}

// Origin shows the repository as text: the proposer has chosen the address.
export function Origin({ source: s }: { source: Source }) {
  const commit = s.commit ? (
    <>
      <Identifier value={plain(s.commit)} label="the commit" />
      {!!s.modified && <span className="s-attention"> with uncommitted changes</span>}
    </>
  ) : (
    'none'
  )
  return (
    <div className="items">
      <Facts
        rows={[
          ['Stated repository', plain((s.repository || 'none') + (s.directory ? `, directory ${s.directory}` : ''))],
          ['Stated commit', commit],
        ]}
      />
      <details>
        <summary>Source digest</summary>
        <Identifier value={plain(s.digest)} label="the source digest" />
      </details>
    </div>
  )
}

function Endpoints({ now, next }: { now: App; next: App }) {
  const endpoints = endpointChanges(now, next)
  const same = Object.keys(next.endpoints).length - endpoints.filter(e => e.kind !== 'Removed').length
  return (
    <>
      {endpoints.length > 0 && (
        <Table
          label="Changed endpoints"
          rows={endpoints}
          id={e => e.name}
          columns={[
            { kind: 'name', name: 'Endpoint', value: e => plain(e.name) },
            { kind: 'status', name: 'Change', value: e => [tones[e.kind]!, e.kind], width: 128 },
            { kind: 'text', name: 'Before', value: e => plain(e.before), hidden: endpoints.every(e => !e.before) },
            { kind: 'text', name: 'After', value: e => plain(e.after) },
          ]}
        />
      )}
      <p className="muted">{count(same, 'endpoint')} with the same settings.</p>
    </>
  )
}

const Files = ({ files, open }: { files: TextPair[]; open?: boolean }) =>
  files.map(f => <TextChange key={f.name} {...f} open={open} />)

function Code({ now, next }: { now: Version; next: Version }) {
  const modules = useMemo(() => changedTexts(withoutLines(now.code), withoutLines(next.code)), [now, next])
  const [before, after] = [withFiles(now), withFiles(next)]
  if (!after)
    return (
      <>
        {before && <p className="s-attention">Unlike the present application, this bundle has no source files.</p>}
        <b>{count(modules.length, 'file')} changed</b>
        <Files files={modules} open={modules.length === 1} />
      </>
    )
  const files = changedTexts(before?.files ?? {}, after.files)
  const dependencies = changedTexts(before?.dependencies ?? {}, after.dependencies)
  const unexplained = modules.length > 0 && files.every(f => f.name === 'app.json')
  return (
    <>
      <b>
        {count(files.length, 'source file')} {before && 'changed'}
      </b>
      {!before && <p className="muted">No source files are deployed to compare with, so all are shown as new.</p>}
      <Files files={files} open={files.length <= OPEN_MAX} />
      {unexplained && <p className="s-attention">The code changes, but its source files do not. Read the bundle.</p>}
      {before && dependencies.length > 0 && (
        <p className="s-attention">
          Packages, settings, JSON files or the targets of imports have changed. Only the bundle shows the effect.
        </p>
      )}
      {dependencies.length > 0 && (
        <details className="items">
          <summary>Dependencies: {dependencies.length} changed</summary>
          <Facts rows={dependencies.map(d => [plain(d.name), plain(`${brief(d.before)} → ${brief(d.after)}`)])} />
        </details>
      )}
      <details open={unexplained || !before}>
        <summary>The bundle that runs: {count(modules.length, 'module')} changed</summary>
        <div className="stack">
          <Files files={modules} />
        </div>
      </details>
    </>
  )
}

const brief = (dependency = 'none') => dependency.replace(/(sha256:\w{16})\w{48}$/, '$1…')
