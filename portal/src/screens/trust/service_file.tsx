// Takes what this browser remembers of a service to another device or a keeper, or from one.
import { useState } from 'react'
import type { Pin } from '../../crypto/db'
import { exportServiceFile, importServiceFile } from '../../trust/service_file'
import { Button, Drop, Notice, ProblemView, download } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'

export function ServiceFile({ pin }: { pin: Pin }) {
  const [imported, setImported] = useState(false)
  const [error, setError] = useState<unknown>()
  const save = () =>
    exportServiceFile(pin.key).then(text => download(`${pin.key}.json`, text, 'application/json'), setError)
  const take = async ([f]: File[]) => {
    setImported(false)
    if (!f) return
    await importServiceFile(pin.network, await readBase64(f))
    setImported(true)
  }
  return (
    <details>
      <summary>Move my bans and votes to or from another device</summary>
      <div className="stack">
        <p className="prose">
          A recovery is compared with what this browser has seen. Export that for your keeper, or for a new device. An
          import takes no ban away.
        </p>
        {error !== undefined && <ProblemView error={error} />}
        <div className="row">
          <Button onPress={() => void save()}>Export my file</Button>
        </div>
        <Drop label="Your own file from another device" onFiles={take} />
        {imported && <Notice tone="healthy">Your file is imported.</Notice>}
      </div>
    </details>
  )
}
