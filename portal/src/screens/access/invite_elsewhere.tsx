// Accepting an invitation for keys that no browser has, such as those in an HSM.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import * as people from '../../api/people'
import * as commands from '../../commands'
import { readPublicKeys } from '../../crypto/public_files'
import { readKeys, type MemberKeys } from '../../review'
import { CheckCode } from '../../trust/check_code'
import { useDerived } from '../../ui/derived'
import { Button, Cli, Drop, Panel, ProblemView, Title } from '../../ui/ui'

async function keysIn(files: File[], recovery: boolean): Promise<MemberKeys | undefined> {
  const { certificates, encryptionKey } = await readPublicKeys(files)
  if (certificates.length > 1) throw new Error('There are several certificates. Choose only that of the member.')
  if (!certificates[0] || (recovery && !encryptionKey)) return undefined
  return readKeys(certificates[0], recovery ? encryptionKey : undefined)
}

interface Props {
  secret: string
  recovery: boolean
  onDone: (keys: MemberKeys) => void
}

export function KeysElsewhere({ secret, recovery, onDone }: Props) {
  const [certificate, setCertificate] = useState<File[]>([])
  const [encryptionKey, setEncryptionKey] = useState<File[]>([])
  const keys = useDerived(() => keysIn([...encryptionKey, ...certificate], recovery), [certificate, encryptionKey])
  const send = useMutation({ mutationFn: (k: MemberKeys) => people.acceptPublicKeys(secret, k).then(() => onDone(k)) })
  const error = keys.error ?? send.error
  return (
    <details>
      <summary>Use keys in an HSM or a KMS</summary>
      <div className="stack">
        <Drop label="Certificate" onFiles={setCertificate} />
        {recovery && <Drop label="Public encryption key" onFiles={setEncryptionKey} />}
        {!!error && <ProblemView error={error} />}
        <div className="row">
          <Button disabled={!keys.value || send.isPending} onPress={() => send.mutate(keys.value!)}>
            Accept with these keys
          </Button>
        </div>
        <p className="small muted">Or accept on the command line, which also shows that the key can sign:</p>
        <Cli line={commands.join(`${location.origin}/portal/invite#${secret}`)} />
      </div>
    </details>
  )
}

export const AcceptedElsewhere = ({ keys }: { keys: MemberKeys }) => (
  <div className="door">
    <Title>Invitation accepted</Title>
    <Panel>
      <p className="prose">Read this check code to the person who invited you, on the phone for example.</p>
      <CheckCode keys={keys.checkCode} />
      <p className="small">{keys.encryptionKey ? 'With' : 'Without'} an encryption key for a recovery share.</p>
      <p className="prose">
        This command prints an address that signs you in. Run it before the members vote, to see that your key can sign.
      </p>
      <Cli line={commands.signInWithKey(location.origin)} />
    </Panel>
  </div>
)
