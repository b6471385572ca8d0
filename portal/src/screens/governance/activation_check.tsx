// The check in the dialog that activates a member.
import { useState } from 'react'
import type * as api from '../../api/portal'
import type { Held } from '../../crypto/keys'
import { readPEM } from '../../crypto/textfile'
import { memberName } from '../../network/members'
import { readKeys } from '../../review'
import { consentFor } from '../../signing/activate'
import { compare, keepCharter, noteComparison, ownKeys } from '../../trust/charter'
import { ComparisonView } from '../../trust/comparison'
import type { OwnKeys } from '../../trust/tasks'
import { useDerived } from '../../ui/derived'
import { Button, Check, Drop, Loading, Notice, ProblemView } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'

async function keysOf(network: string, member: api.Member, key?: Held, file?: File): Promise<OwnKeys> {
  if ((await readKeys(member.certificate)).memberId !== member.memberId)
    throw new Error('The managed service has reported a certificate that is not this member’s.')
  const madeHere = (await consentFor(network)).memberIds.includes(member.memberId)
  const own: OwnKeys = key
    ? await ownKeys(network, key, madeHere && !file)
    : { name: memberName(member, member.memberId), certificate: member.certificate }
  return file ? { ...own, encryption_keys: { ...own.encryption_keys, [file.name]: await readPEM(file) } } : own
}

// useActivationCheck returns whether the member may activate, and the part of the dialog that says why.
export function useActivationCheck(network: string, member: api.Member, key?: Held) {
  const [charterFile, setCharterFile] = useState<File>()
  const [keyFile, setKeyFile] = useState<File>()
  const [acceptChanges, accept] = useState<string>()
  const [trustsHost, setTrustsHost] = useState(false)
  const [tries, setTries] = useState(0)
  const { value, error } = useDerived(async () => {
    const own = await keysOf(network, member, key, keyFile)
    const charter = charterFile && (await readBase64(charterFile))
    const c = await compare(network, [own], { charter, acceptChanges })
    // Also if the service differs: closing the dialog must not make the refusal go away.
    if (charter) await keepCharter(network, charter)
    if (c.accepted) await noteComparison(network, own, c)
    return c
  }, [network, member.memberId, key?.memberId, charterFile, keyFile, acceptChanges, tries])
  const view = (
    <>
      <Drop label="File from the founder (.charter.json), if you have one" onFiles={([f]) => setCharterFile(f)} />
      {!key?.encryptionKey && (
        <Drop label="Your public encryption key, if you have one" onFiles={([f]) => setKeyFile(f)} />
      )}
      {!value && !error && <Loading what="the comparison with the service" />}
      {!!error && <ProblemView error={error} retry={() => setTries(tries + 1)} />}
      {value && (
        <Notice tone={value.accepted ? 'info' : 'failed'}>
          <ComparisonView c={value} />
          {!value.accepted && value.changes && (
            <div className="row">
              <Button onPress={() => accept(value.changes)}>The other founders confirm these changes</Button>
            </div>
          )}
        </Notice>
      )}
      {value?.uncheckedCode && (
        <Notice tone="attention">
          <p>The nodes claim confidential hardware. To check their code, choose a founder’s file that lists it.</p>
          <Check value={trustsHost} onChange={setTrustsHost}>
            Join without that check: the operator can choose the code, and so read all data
          </Check>
        </Notice>
      )}
    </>
  )
  return { passed: !!value?.accepted && (!value.uncheckedCode || trustsHost), view }
}
