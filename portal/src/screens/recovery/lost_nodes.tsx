import type * as api from '../../api/portal'
import { Notice, Panel, Table } from '../../ui/ui'

export function LostNodes({ n, why }: { n: api.Network; why: string }) {
  const nodes = (n.status.nodes ?? []).filter(s => s.role !== 'Retired')
  return (
    <>
      <Notice tone="failed">
        <p>
          <b>Too few nodes are left</b>
        </p>
        <p>{why}. Writes fail.</p>
      </Notice>
      <Panel flush title="What is lost">
        <Table
          label="Nodes"
          rows={nodes}
          id={s => String(s.ordinal)}
          columns={[
            { kind: 'name', name: 'Node', words: true, value: s => `Node ${s.ordinal}`, width: 110 },
            {
              kind: 'status',
              name: 'State',
              value: s => (s.health === 'Ok' ? ['healthy', 'Runs'] : ['failed', 'Lost']),
              width: 110,
            },
            { kind: 'text', name: 'Why', cell: s => <Reason text={s.reason} /> },
            {
              kind: 'text',
              name: 'Can it return?',
              width: 260,
              value: s =>
                s.health === 'Ok'
                  ? '–'
                  : /^ended|^nothing/.test(s.reason ?? '')
                    ? 'No, its process has ended'
                    : 'Perhaps, it does not respond',
            },
          ]}
        />
      </Panel>
    </>
  )
}

// Reason says why a node is lost. The end of its log is seldom the cause, so it is less prominent.
function Reason({ text }: { text?: string }) {
  const [why, line] = (text || '–').split(/; its log ends with: (.*)/s)
  return (
    <div>
      {why}
      {line && <p className="small muted">Last log line: {line}</p>}
    </div>
  )
}
