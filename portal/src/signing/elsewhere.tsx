// The hand-off to a hardware module or another machine: the request out, the signature in.
import { useEffect, useState } from 'react'
import * as commands from '../commands'
import { utf8, type Bytes } from '../crypto/bytes'
import { readSignature } from '../crypto/keys'
import { Button, Cli, Drop, Field, download } from '../ui/ui'

export function Elsewhere({
  tbs,
  curve,
  signature,
  onSignature,
}: {
  tbs?: Bytes // the bytes to sign; undefined until the message is prepared
  curve: string
  signature?: Bytes
  onSignature: (s: Bytes | undefined) => void
}) {
  const [typed, setTyped] = useState('')
  useEffect(() => setTyped(''), [tbs]) // it was the signature of another message
  return (
    <>
      <div className="row">
        <Button onPress={() => download('request.tbs', tbs!)} disabled={!tbs}>
          Download request.tbs
        </Button>
      </div>
      <Cli line={commands.sign(curve)} />
      <Drop
        label="Signature file, raw or DER, hex or base64"
        onFiles={async ([f]) => {
          if (!f) return
          setTyped('')
          onSignature(readSignature(new Uint8Array(await f.arrayBuffer()) as Bytes))
        }}
      />
      <Field
        label="Or the signature itself"
        value={typed}
        onChange={v => {
          setTyped(v)
          onSignature(v ? readSignature(utf8(v)) : undefined)
        }}
        hint={signature ? `${signature.length} bytes read` : 'hex or base64, r‖s or ASN.1 DER'}
      />
    </>
  )
}
