// The inputs for a trust file and saved successions, on the pages that verify files.
import { useState } from 'react'
import { Button, Drop } from '../ui/ui'
import { readBase64 } from './chosen_file'

export function useTrustFiles(onChosen?: () => void) {
  const [files, setFiles] = useState<{ trustFile?: File; successions?: File }>({})
  const [round, setRound] = useState(0) // of the inputs
  const clear = () => {
    setFiles({})
    setRound(round + 1)
  }
  const read = async () => ({
    trustFile: files.trustFile && (await readBase64(files.trustFile)),
    successions: files.successions && (await readBase64(files.successions)),
  })
  const inputs = (
    <div key={round} className="stack">
      <Drop
        label="Trust file, in place of a certificate"
        onFiles={([f]) => {
          setFiles(f ? { ...files, trustFile: f } : {})
          onChosen?.()
        }}
      />
      {files.trustFile && (
        <>
          <Drop
            label="Saved successions, if the service was recovered since (optional)"
            onFiles={([f]) => setFiles({ ...files, successions: f })}
          />
          <div className="row">
            <Button kind="quiet" onPress={clear}>
              Remove {files.trustFile.name}
            </Button>
          </div>
        </>
      )}
    </div>
  )
  return { files, inputs, read, clear }
}
