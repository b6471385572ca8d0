// The receipt of an entry: its verification in this browser, and its download.
import { useState } from 'react'
import type { Bytes } from '../../crypto/bytes'
import type { Pin } from '../../crypto/db'
import { useDerived } from '../../ui/derived'
import { Button, download } from '../../ui/ui'
import { Verifier, type LedgerEntry } from '../../verify/verifier'
import { faultOf, withoutMetadata, type Ledger } from './ledger'

let verifier: Verifier | undefined // kept, because its start takes longer than a verification

// useProof returns proved only if the receipt proves all that the page has shown of the entry.
export function useProof(ledger: Ledger, pin: Pin | undefined, id: string, shown?: LedgerEntry) {
  const [tries, setTries] = useState(0)
  const { value, error } = useDerived(
    async signal => {
      verifier ??= new Verifier() // it starts while the receipt is on its way
      const proof = await ledger.proof(id, signal)
      verifier ??= new Verifier() // the retry of another entry may have ended it
      return { proof, verdict: await verifier.receipt(proof, { serviceCert: pin?.certificate ?? '', tx: id }) }
    },
    [ledger, id, pin?.certificate, tries],
  )
  const retry = () => {
    verifier?.end() // it may have failed to load
    verifier = undefined
    setTries(tries + 1)
  }
  const fault = value && faultOf(value.verdict, shown)
  return { value, error, retry, fault, proved: fault === '' ? value?.verdict.entry : undefined }
}

interface Props {
  id: string
  proof?: Bytes
  hasMetadata: boolean
  primary?: boolean
}

export function ReceiptButtons({ id, proof, hasMetadata, primary }: Props) {
  const save = (name: string, content: Bytes) => download(name, content, 'application/json')
  return (
    <>
      {hasMetadata && (
        <Button onPress={() => save(`receipt-${id}-metadata.json`, proof!)}>Download with metadata</Button>
      )}
      <Button
        kind={primary ? 'primary' : undefined}
        disabled={!proof}
        onPress={() => save(`receipt-${id}.json`, withoutMetadata(proof!))}
      >
        Download receipt
      </Button>
    </>
  )
}
