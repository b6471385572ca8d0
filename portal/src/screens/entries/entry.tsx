// One entry, with what this browser has verified of it.
import { useEffect, useState } from 'react'
import { Link } from 'wouter'
import * as db from '../../crypto/db'
import type { PageProps } from '../../network/page'
import { useMarks } from '../../start/marks'
import { useDerived } from '../../ui/derived'
import { Button, Dialog, Facts, Identifier, Notice, ProblemView, download, plain } from '../../ui/ui'
import { Contents, startOf } from '../../verify/contents'
import { Steps, sentence } from '../../verify/steps'
import { VerdictBox } from '../../verify/verdict'
import { Verifier, type LedgerEntry } from '../../verify/verifier'
import { faultOf, type Ledger } from './ledger'

let verifier: Verifier | undefined // kept, because its start takes longer than a verification

interface Props extends PageProps {
  ledger: Ledger
  id: string
  listed?: LedgerEntry // without it, the dialog shows the entry that the receipt proves
  onClose: () => void
}

export function EntryDialog({ n, trust: { pin }, ledger, id, listed, onClose }: Props) {
  const [tries, setTries] = useState(0)
  const { value, error } = useDerived(
    async signal => {
      verifier ??= new Verifier()
      const proof = await ledger.proof(id, signal)
      return { proof, verdict: await verifier.receipt(proof, { serviceCert: pin?.certificate ?? '', tx: id }) }
    },
    [ledger, id, pin?.certificate, tries],
  )
  const retry = () => {
    verifier?.end() // it may have failed to load
    verifier = undefined
    setTries(tries + 1)
  }
  const fault = value && faultOf(value.verdict, listed)
  const verified = fault === ''
  const entry = verified ? value?.verdict.entry : listed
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
              {verified
                ? 'The pinned service has committed these contents to this collection.'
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
                ['Collection', plain(entry.collectionId)],
                [
                  'Service',
                  <>
                    <Identifier value={pin?.key} label="the service’s fingerprint" />{' '}
                    <span className="muted">pinned: {pin && db.origins[pin.how]}</span>
                  </>,
                ],
              ]}
            />
          </>
        )}
      </VerdictBox>
      {!!listed?.tags?.length && <Facts rows={[['Tags (not proved)', plain(listed.tags.join(', '))]]} />}
      {value?.verdict.steps && (
        <details>
          <summary>What this browser checked</summary>
          <Steps steps={value.verdict.steps} />
        </details>
      )}
      <p className="small muted">
        The receipt includes the contents. Anybody with the service’s certificate can{' '}
        <Link href="/verify">verify it</Link>, also offline.
      </p>
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
        <Button
          kind="primary"
          disabled={!value}
          onPress={() => download(`receipt-${id}.json`, value!.proof, 'application/json')}
        >
          Download receipt
        </Button>
      </div>
    </Dialog>
  )
}
