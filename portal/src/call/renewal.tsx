// The end of a certificate with which this browser calls an application. For votes and shares, none ever ends.
import { useState } from 'react'
import { useLocation } from 'wouter'
import type { Network } from '../api/portal'
import type { Held } from '../crypto/keys'
import { encodePEM } from '../crypto/pem'
import { askToUnlock, privateKeys } from '../crypto/unlocked'
import { certificateEnd, memberID, parsePEMCertificate, publicKeyOf, selfSigned } from '../crypto/x509'
import { expiryOf } from '../expiry'
import { isLedger } from '../network/kind'
import { certificateTime } from '../signing/clock'
import { FormDialog } from '../ui/form'
import { Button, Name, Notice, dateTime, plain } from '../ui/ui'
import { useCaller } from './caller'

// renewed keeps the key, so its file stays useful.
async function renewed(old: Held): Promise<Held> {
  const certificate = parsePEMCertificate(old.certificate)
  const pair = { privateKey: privateKeys(old).signer, publicKey: await publicKeyOf(certificate) }
  const der = await selfSigned(pair, certificate.subject.replace(/^CN=/, ''), 365, certificateTime())
  return {
    ...old,
    memberId: await memberID(der),
    certificate: encodePEM('CERTIFICATE', der),
    madeAt: Date.now(),
    renews: old.memberId,
    decrypter: undefined, // a user needs none, and this copy must not outlast the member's key
  }
}

export function Renewals({ n }: { n: Network }) {
  const [, go] = useLocation()
  const { users, members, keep } = useCaller(n.name)
  const [renewing, setRenewing] = useState<Held>()
  const ledger = isLedger(n)
  const keys = [...users, ...(ledger ? members : [])].filter(k => !users.some(u => u.renews === k.memberId))
  const renew = async (old: Held) => {
    await askToUnlock(old)
    const next = await renewed(old)
    await keep(next.memberId, next)
    go(`/networks/${n.name}/${ledger ? 'entries' : 'console'}`)
  }
  return (
    <>
      {keys.map(key => {
        const end = certificateEnd(key.certificate)
        const expiry = expiryOf(end)
        return (
          expiry && (
            <Notice
              key={key.memberId}
              tone="attention"
              actions={<Button onPress={() => setRenewing(key)}>Renew</Button>}
            >
              The certificate with which <Name>{key.label}</Name> calls this {ledger ? 'ledger' : 'application'}{' '}
              {expiry === 'expired' ? 'expired' : 'expires'} on {dateTime(end!, 'date')}.
            </Notice>
          )
        )
      })}
      {renewing && (
        <FormDialog
          title={`Renew the certificate of ${plain(renewing.label)}`}
          action="Renew certificate"
          send={() => renew(renewing)}
          onClose={() => setRenewing(undefined)}
        >
          <p className="prose">
            This browser makes a certificate for another year, with the same key. The next page offers to propose{' '}
            {ledger ? 'its role' : 'it'}. Until that is accepted, choose the old certificate under <i>Call as</i>.
          </p>
          <p className="prose muted">
            {ledger
              ? 'A membership stays as it is.'
              : 'The user keeps its ID, and all that the application has stored.'}
          </p>
        </FormDialog>
      )}
    </>
  )
}
