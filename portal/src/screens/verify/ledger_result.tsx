// The verdict on a ledger's files.
import { Button, Panel, download, count, number, plain } from '../../ui/ui'
import { sentence } from '../../verify/steps'
import { VerdictBox, type VerdictKind } from '../../verify/verdict'
import type { LedgerVerdict } from '../../verify/verifier'

const looks = {
  verified: { title: 'Intact' },
  consistent: { title: 'Consistent, but of an unknown service', tone: 'amber' },
  refused: { title: 'Not verified', tone: 'red' },
} as const

const SKIPPED_SHOWN = 5

export function LedgerResult({ v, advice }: { v: LedgerVerdict; advice?: string }) {
  const kind: VerdictKind = v.verified ? 'verified' : v.consistent ? 'consistent' : 'refused'
  const skipped = (v.skipped ?? []).map(path => plain(path.split('/').pop()!))
  const save = () => download('ledger-verdict.json', JSON.stringify(v, null, 2), 'application/json')
  return (
    <VerdictBox kind={kind}>
      <Panel {...looks[kind]} actions={<Button onPress={save}>Download</Button>}>
        {kind === 'refused' ? (
          <>
            <p>
              <b>{plain(v.error ?? '')}</b>
            </p>
            {v.hint && <p>{v.hint}</p>}
            {advice && <p className="prose">{advice}</p>}
          </>
        ) : (
          <SignedPart v={v} />
        )}
        {skipped.length > 0 && (
          <p className="muted">
            Ignored files: {skipped.slice(0, SKIPPED_SHOWN).join(', ')}
            {skipped.length > SKIPPED_SHOWN && ' and others'}.
          </p>
        )}
      </Panel>
    </VerdictBox>
  )
}

function SignedPart({ v }: { v: LedgerVerdict }) {
  const services = v.services ?? []
  return (
    <>
      {v.verified ? (
        <p className="prose">
          Signed by the trusted key with the fingerprint <span className="hash">{v.trusted}</span>.
        </p>
      ) : (
        <p className="prose">
          The files are consistent, but this page does not know whose they are: anybody can write such a ledger. To
          check that, choose a trust file, or enter the service’s certificate.
        </p>
      )}
      <p className="prose">
        {number(v.entries)} entries, {count(v.signatures, 'signature')}
        {v.entries > 0 && (
          <>
            : {v.verified ? 'valid' : 'consistent'} up to <b>{v.good}</b>
          </>
        )}
        . These files prove nothing about later transactions.
      </p>
      {v.floor_text && (
        <p className={v.floor?.result === 'contained' ? 'prose' : 's-attention'}>{sentence(v.floor_text)}</p>
      )}
      {v.pruned_text && <p className="prose">{sentence(v.pruned_text)}</p>}
      {v.unchecked_text && <p className="s-attention">{sentence(v.unchecked_text)}</p>}
      {!!v.unsigned_entries && (
        <p className="s-attention">
          Not counted: {number(v.unsigned_entries)} unsigned {v.unsigned_entries === 1 ? 'entry' : 'entries'} at the
          end, up to {v.last}. Anybody could have written that part.
        </p>
      )}
      {v.torn && (
        <p className="s-attention">
          {v.torn.file}: the last entry is incomplete ({v.torn.size_bytes} bytes), as after a crash.
        </p>
      )}
      {services.length > 0 && (
        <div className="table">
          <table>
            <thead>
              <tr>
                <th>Service from</th>
                <th>State</th>
                <th>Key</th>
              </tr>
            </thead>
            <tbody>
              {services.map(s => (
                <tr key={s.since}>
                  <td>{s.since}</td>
                  <td>{plain(s.status)}</td>
                  <td className="hash">{s.key_id.slice(0, 16)}…</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  )
}
