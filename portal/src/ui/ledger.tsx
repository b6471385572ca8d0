// Entries of a ledger as one long table, and the details of one entry.
import { useVirtualizer } from '@tanstack/react-virtual'
import { useRef, useState } from 'react'
import { indented } from './data'
import { Button, Dialog, Facts, Hash, bytes, count, plain, download } from './ui'
import type { Entry, Row } from '../verify/verifier'

const short = (t: string) => t.replace(/^public:ccf\.(gov|internal)\./, '$1.').replace(/^public:/, '')

export function Entries({ rows, open }: { rows: Row[]; open: (r: Row) => void }) {
  const [filter, setFilter] = useState('')
  const box = useRef<HTMLDivElement>(null)
  const q = filter.toLowerCase()
  const shown = q ? rows.filter(r => r.tx.startsWith(q) || r.tables.some(t => t.toLowerCase().includes(q))) : rows
  const v = useVirtualizer({
    count: shown.length,
    getScrollElement: () => box.current,
    estimateSize: () => 32,
    overscan: 12,
  })
  return (
    <>
      <div style={{ padding: '0 16px 12px' }}>
        <input
          type="search"
          aria-label="Filter by transaction or table"
          placeholder="Filter by transaction or table"
          value={filter}
          onChange={e => setFilter(e.target.value)}
        />
        <p className="small muted" aria-live="polite">
          {shown.length} of {count(rows.length, 'entry', 'entries')}
        </p>
      </div>
      <div
        ref={box}
        tabIndex={0}
        role="table"
        aria-label="Entries"
        aria-rowcount={shown.length}
        style={{ maxHeight: '60vh', overflowY: 'auto', position: 'relative' }}
      >
        <div role="rowgroup" style={{ height: v.getTotalSize(), position: 'relative' }}>
          {v.getVirtualItems().map(i => {
            const r = shown[i.index]!
            return (
              <div
                key={r.tx}
                role="row"
                aria-rowindex={i.index + 1}
                className="ledger-row"
                data-signed={r.signed}
                style={{
                  position: 'absolute',
                  top: 0,
                  left: 0,
                  right: 0,
                  height: i.size,
                  transform: `translateY(${i.start}px)`,
                }}
              >
                <span role="cell">
                  <button type="button" data-row className="link mono" onClick={() => open(r)}>
                    {r.tx}
                  </button>
                </span>
                <span role="cell" className="muted">
                  {r.signed === false ? <b className="s-attention">unsigned</b> : r.sig ? 'signature' : bytes(r.size)}
                </span>
                <span role="cell" className="tables" title={r.tables.join('\n')}>
                  {plain(r.tables.map(short).join(', ')) || (
                    <span className="muted">{r.pruned ? 'removed by retention' : 'no public table'}</span>
                  )}
                  {r.private > 0 && <span className="muted"> + {r.private} encrypted bytes</span>}
                </span>
              </div>
            )
          })}
        </div>
      </div>
    </>
  )
}

// show prefers a value's exact text to the parsed JSON, in which large numbers are rounded.
function show(value: unknown, exact?: string): string {
  if (typeof value === 'string') return plain(value)
  return plain(exact ? indented(exact) : JSON.stringify(value, null, 2))
}

const ONLY_KEY = 'hex:0000000000000000' // of a table that has one value
const SHOWN = 4000 // characters of a value

export function EntryDetails({ entry }: { entry: Entry }) {
  return (
    <>
      <Facts
        rows={[
          ['Kind', entry.signature ? 'Signature over all earlier entries' : 'Write set'],
          [
            'Size',
            `${bytes(entry.size_bytes)}${entry.private_bytes ? `, ${bytes(entry.private_bytes)} of them encrypted` : ''}`,
          ],
          ...(entry.file
            ? [['File', plain(`${entry.file.split('/').pop()} at ${entry.offset}`)] as [string, string]]
            : []),
        ]}
      />
      <details>
        <summary>Digests</summary>
        <Facts
          rows={[
            ['Write set', <Hash value={entry.write_set_digest} />],
            ['Claims', /^0*$/.test(entry.claims_digest) ? 'none' : <Hash value={entry.claims_digest} />],
            ['Leaf', <Hash value={entry.leaf} />],
          ]}
        />
      </details>
      {entry.tables.map((t, table) => (
        <details key={t.name} className="writes" open={!t.name.startsWith('public:ccf.internal.')}>
          <summary className="mono">{plain(t.name)}</summary>
          {t.writes.map((w, i) => {
            const s = show(w.value, entry.texts?.[table]?.[i])
            return (
              <div key={i}>
                {w.key !== ONLY_KEY && <p className="small muted hash">{plain(w.key)}</p>}
                <pre>
                  {s.slice(0, SHOWN)}
                  {s.length > SHOWN && ` … ${s.length - SHOWN} more characters`}
                </pre>
              </div>
            )
          })}
          {t.removes.map(k => (
            <p key={k} className="hash">
              {plain(k)} removed
            </p>
          ))}
        </details>
      ))}
    </>
  )
}

interface DialogProps {
  id: string
  entry?: Entry // for the download
  onClose: () => void
  children: React.ReactNode
}

export function TransactionDialog({ id, entry, onClose, children }: DialogProps) {
  return (
    <Dialog title={`Transaction ${plain(id)}`} open onClose={onClose}>
      {children}
      <div className="row end">
        <Button
          disabled={!entry}
          onPress={() => download(`${id}.json`, JSON.stringify(entry, null, 2), 'application/json')}
        >
          Download
        </Button>
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}
