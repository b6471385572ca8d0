// One entry, with what this browser has verified of it.
import { useEffect } from 'react'
import { Link } from 'wouter'
import * as db from '../../crypto/db'
import type { PageProps } from '../../network/page'
import { useMarks } from '../../start/marks'
import { Button, Dialog, Facts, Identifier, Notice, ProblemView, plain } from '../../ui/ui'
import { Contents, factsOf, startOf } from '../../verify/contents'
import { Steps, sentence } from '../../verify/steps'
import { VerdictBox } from '../../verify/verdict'
import type { LedgerEntry } from '../../verify/verifier'
import type { Ledger } from './ledger'
import { ReceiptButtons, useProof } from './proof'

interface Props extends PageProps {
  ledger: Ledger
  id: string
  listed?: LedgerEntry // without it, the dialog shows the entry that the receipt proves
  onClose: () => void
}

export function EntryDialog({ n, trust: { pin }, ledger, id, listed, onClose }: Props) {
  const { value, error, retry, fault, proved } = useProof(ledger, pin, id, listed)
  const verified = !!proved
  const entry = proved ?? listed
  const [marks, mark] = useMarks(n)
  useEffect(() => {
    if (verified && marks && !marks.verified) mark({ verified })
  }, [verified, marks])
  return (
    <Dialog title={`Entry ${plain(startOf(id, 41))}`} open onClose={onClose}>
      <VerdictBox kind={value && (verified ? 'verified' : 'refused')}>
        {error ? (
          <ProblemView error={error} retry={retry} />
        ) : (
          <Notice tone={verified ? 'healthy' : fault ? 'failed' : 'working'}>
            <b>{verified ? 'Verified in this browser' : fault ? 'Not verified' : 'Verifying…'}</b>
            <p>
              {proved
                ? `The service that you trust has committed these contents to this collection${proved.writer ? ', with this writer, time and tags' : ''}.`
                : fault
                  ? plain(sentence(fault))
                  : 'This browser fetches the receipt, and checks it against the entry.'}
            </p>
          </Notice>
        )}
        {entry && (
          <>
            <Contents entry={entry} />
            <Facts
              rows={[
                ...factsOf(entry),
                [
                  'Service',
                  <>
                    <Identifier value={pin?.key} label="the service’s fingerprint" />{' '}
                    <span className="muted">{pin && db.origins[pin.how]}</span>
                  </>,
                ],
              ]}
            />
          </>
        )}
      </VerdictBox>
      {!entry?.writer && !!listed?.tags?.length && (
        <Facts rows={[['Tags (not proved)', plain(listed.tags.join(', '))]]} />
      )}
      {value?.verdict.steps && (
        <details>
          <summary>What this browser checked</summary>
          <Steps steps={value.verdict.steps} />
        </details>
      )}
      <p className="small muted">
        The receipt includes the contents. Anybody with the service’s certificate can{' '}
        <Link href="/verify">verify it</Link>, also offline.
        {proved?.writer && ' With metadata, it also proves the writer, time and tags.'}
      </p>
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
        <ReceiptButtons id={id} proof={value?.proof} hasMetadata={!!proved?.writer} primary />
      </div>
    </Dialog>
  )
}
