// The contents of a ledger's entry, which anybody with a role may have chosen.
import { utf8 } from '../crypto/bytes'
import { Button, Copy, bytes, download, plain } from '../ui/ui'
import type { LedgerEntry } from './verifier'

const SHOWN_MAX = 20_000 // characters

// startOf cuts a text between two characters.
export const startOf = (s: string, most: number) =>
  s.length > most ? `${s.slice(0, most).replace(/\p{Cs}$/u, '')}…` : s

export function Contents({ entry: { contents, transactionId } }: { entry: LedgerEntry }) {
  if (!contents) return <p className="muted">The entry is empty.</p>
  return (
    <>
      <div className="cli contents">
        <pre role="region" aria-label="The contents" tabIndex={0}>
          {plain(startOf(contents, SHOWN_MAX))}
        </pre>
        <Copy text={contents} label="the contents" />
      </div>
      {contents.length > SHOWN_MAX && (
        <div className="row">
          <span className="muted">This is only the start.</span>
          <Button onPress={() => download(`entry-${transactionId}.txt`, contents)}>
            Download all {bytes(utf8(contents).length)}
          </Button>
        </div>
      )}
    </>
  )
}
