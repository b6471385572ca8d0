// verify.html: the verifier's pages in one file that works offline.
import { StrictMode, useState } from 'react'
import { createRoot } from 'react-dom/client'
import './styles.css'
import { allowTranslation } from './app/translation'
import { VerifyReceipt } from './screens/verify/receipt'
import { VerifyLedger } from './screens/verify/ledger_files'
import { VerifyEvidence } from './screens/verify/evidence'
import { VerifyService } from './screens/verify/service'
import { Button } from './ui/ui'
import { unbase64 } from './crypto/bytes'
import { setSource } from './verify/verifier'

const embedded = (id: string) => document.getElementById(id)!.textContent!

allowTranslation()
setSource({
  worker: () => new Worker(URL.createObjectURL(new Blob([embedded('worker')], { type: 'text/javascript' }))),
  wasm: async () => {
    const packed = new Blob([unbase64(embedded('wasm'))]).stream().pipeThrough(new DecompressionStream('gzip'))
    return new Response(packed).arrayBuffer()
  },
})

const pages = {
  'A receipt': <VerifyReceipt />,
  'A ledger': <VerifyLedger />,
  'Evidence of a node': <VerifyEvidence />,
  'A service': <VerifyService />,
}

function Page() {
  const [what, set] = useState<keyof typeof pages>('A receipt')
  return (
    <main className="page">
      <div className="row" role="group" aria-label="Type of input">
        {(Object.keys(pages) as (keyof typeof pages)[]).map(name => (
          <Button key={name} kind={what === name ? 'primary' : undefined} onPress={() => set(name)}>
            {name}
          </Button>
        ))}
      </div>
      {pages[what]}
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
