// verify.html: the verifier's three pages in one file that works offline.
import { StrictMode, useState } from 'react'
import { createRoot } from 'react-dom/client'
import './styles.css'
import { VerifyReceipt } from './screens/verify/receipt'
import { VerifyLedger } from './screens/verify/ledger_files'
import { VerifyEvidence } from './screens/verify/evidence'
import { Button } from './ui/ui'
import { unbase64 } from './crypto/bytes'
import { setSource } from './verify/verifier'

const embedded = (id: string) => document.getElementById(id)!.textContent!

setSource({
  worker: () => new Worker(URL.createObjectURL(new Blob([embedded('worker')], { type: 'text/javascript' }))),
  wasm: async () => {
    const packed = new Blob([unbase64(embedded('wasm'))]).stream().pipeThrough(new DecompressionStream('gzip'))
    return new Response(packed).arrayBuffer()
  },
})

function Page() {
  const [what, set] = useState<'receipt' | 'ledger' | 'evidence'>('receipt')
  return (
    <main className="page">
      <div className="row" role="group" aria-label="Type of input">
        <Button kind={what === 'receipt' ? 'primary' : undefined} onPress={() => set('receipt')}>
          A receipt
        </Button>
        <Button kind={what === 'ledger' ? 'primary' : undefined} onPress={() => set('ledger')}>
          A ledger
        </Button>
        <Button kind={what === 'evidence' ? 'primary' : undefined} onPress={() => set('evidence')}>
          Evidence of a node
        </Button>
      </div>
      {what === 'receipt' ? <VerifyReceipt /> : what === 'ledger' ? <VerifyLedger /> : <VerifyEvidence />}
      <p className="small muted">
        This file works offline. Compare its SHA-256 with the value published with the release.
      </p>
    </main>
  )
}

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <Page />
  </StrictMode>,
)
