// The contents and facts of a ledger's entry, which anybody with a role may have chosen.
import type { ReactNode } from 'react'
import { utf8 } from '../crypto/bytes'
import { Button, Copy, Identifier, bytes, download, plain } from '../ui/ui'
import type { LedgerEntry } from './verifier'

const SHOWN_MAX = 20_000 // characters

// startOf cuts a text between two characters.
export const startOf = (s: string, most: number) =>
  s.length > most ? `${s.slice(0, most).replace(/\p{Cs}$/u, '')}…` : s

// factsOf has tags only beside a writer: without metadata, no receipt proves them.
export function factsOf({ collectionId, writer, time, tags }: LedgerEntry): [string, ReactNode][] {
  const collection: [string, ReactNode] = ['Collection', plain(collectionId)]
  if (!writer) return [collection]
  return [
    collection,
    // Whole, because an intruder can make a certificate whose ID has the same ends as a known one.
    ['Writer', <Identifier value={plain(writer)} label="the writer’s ID" whole />],
    [
      'Time',
      <>
        {plain(time ?? '')} <span className="muted">by the clock of the node’s host</span>
      </>,
    ],
    ['Tags', tags?.length ? plain(tags.join(', ')) : <span className="muted">none</span>],
  ]
}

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
