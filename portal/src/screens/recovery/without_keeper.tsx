// How a member whose key is in this browser approves a recovery of an attached network on the command line. That
// machine knows neither the hosts, nor what this browser has seen, so both come in files.
import { useState } from 'react'
import { Link } from 'wouter'
import * as commands from '../../commands'
import { useTrustFileDownload } from '../../connect/trust_file'
import { addressForOthers } from '../../network/kind'
import type { PageProps } from '../../network/page'
import { exportServiceFile } from '../../trust/service_file'
import { Button, Cli, Panel, ProblemView, download } from '../../ui/ui'
import { hostingOf } from './keeper_setup'

export function WithoutKeeper({ n, trust }: PageProps) {
  const { button, warning } = useTrustFileDownload({ n, trust })
  const [error, setError] = useState<unknown>()
  const saveSeen = () =>
    exportServiceFile(trust.pin!.key).then(text => download('seen.json', text, 'application/json'), setError)
  const hosting = hostingOf(n, trust.pin)
  const seats = [...new Set((n.status.nodes ?? []).flatMap(s => s.seat ?? []))].sort()
  const url = addressForOthers(n)
  return (
    <Panel title="If you have no keeper">
      <h3>1. Put your files into one directory</h3>
      <div className="row">
        {button}
        <Button disabled={!trust.pin} onPress={() => void saveSeen()}>
          Download seen.json
        </Button>
      </div>
      {warning}
      {error !== undefined && <ProblemView error={error} />}
      <p className="prose">
        Under <Link href="/keys">Keys</Link>, choose <i>Manage</i>, and save your key file as <code>key.pem</code>.{' '}
        {hosting === 'hardware' && 'On hardware, the trust file must list the allowed code.'}
        {hosting === 'seats' && 'Ask the host of each seat for its certificate, which the last command names.'}
        {hosting === 'member' && 'Ask the member who starts the recovery for its certificate, as host_cert.pem.'}
      </p>
      <h3>2. Take over what this browser has seen</h3>
      <p className="prose">
        Get the command <code>synod</code> as <Link href="/docs/start/install">Install</Link> says.
      </p>
      <Cli line={commands.importSeen()} />
      <h3>3. Approve</h3>
      {seats.length > 0 && (
        <>
          <p className="prose">When the hosts are back, list their offers. Any of them can tell:</p>
          <Cli line={commands.listOffers(url)} />
          <p className="prose">
            Replace ADDRESS with that of the longest offer, or in a tie, with that of the keepers’ choice:
          </p>
        </>
      )}
      <Cli line={commands.approveOffer(seats.length ? undefined : url, hosting, seats)} />
    </Panel>
  )
}
