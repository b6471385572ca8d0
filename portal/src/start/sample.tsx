// Sample data: what it waits for, its result, and its removal.
import { Link } from 'wouter'
import type { Network } from '../api/portal'
import { Button, Notice, ProblemView, Status, Table, download, plain } from '../ui/ui'
import type { Result, Vote } from './example'
import type { useProgress } from './progress'

interface Props {
  n: Network
  progress: ReturnType<typeof useProgress>
  onPropose: (vote: Vote) => void
}

export function SampleData({ n, progress, onPropose }: Props) {
  const { removal, vote, result, failure, waiting } = progress.data ?? {}
  if (!removal && !waiting) return null
  const busy = progress.isFetching
  const button = (v?: Vote, kind?: 'primary') =>
    v &&
    !waiting && (
      <Button kind={kind} onPress={() => onPropose(v)}>
        {v.label}
      </Button>
    )
  return (
    <section className="first stack">
      <header>
        <h3>Sample data</h3>
        {button(removal)}
      </header>
      {waiting && (
        <Notice
          tone="info"
          actions={
            <Link className="button" href={`/networks/${n.name}/proposals/${encodeURIComponent(waiting)}`}>
              See the votes
            </Link>
          }
        >
          The proposal needs more votes. This page goes on when members have accepted it.
        </Notice>
      )}
      {vote && !waiting && (
        <>
          <p>{vote.about}</p>
          <div className="row">
            {busy ? <Status tone="working">Calling the application…</Status> : button(vote, 'primary')}
          </div>
        </>
      )}
      {!!failure && <ProblemView error={failure} retry={() => void progress.refetch()} />}
      {result && <ResultView {...result} />}
      {!waiting && !vote && !failure && !result && (
        <p>This network has sample data. Only the browser that added it has its keys, and shows its result.</p>
      )}
    </section>
  )
}

function ResultView({ title, columns, rows, note, file }: Result) {
  return (
    <>
      <h4>{title}</h4>
      <Table
        label={title}
        rows={rows}
        id={row => row[0]!}
        columns={columns.map((name, i) => ({
          kind: i ? 'text' : 'name',
          name,
          value: (row: string[]) => plain(String(row[i])),
        }))}
      />
      <p className="muted">{note}</p>
      {file && (
        <div className="row">
          <Button onPress={() => download(file.name, file.content)}>Download {file.name}</Button>
        </div>
      )}
    </>
  )
}
