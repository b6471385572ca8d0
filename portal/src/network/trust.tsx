// Pins: the service identity that this browser expects for each network.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import type { Network } from '../api/portal'
import { queries } from '../api/live'
import { getIdentity } from '../commands'
import * as db from '../crypto/db'
import { firstCertificate } from '../crypto/pem'
import { certificateDigest, keyFingerprint, parsePEMCertificate } from '../crypto/x509'
import { Cli, Field, Panel } from '../ui/ui'

export interface Trust {
  pin?: db.Pin
  current?: string // SHA-256 of the key that the managed service reports
  digests?: { current: string; pinned: string } // of the certificates, if the identity has changed
  state: 'unknown' | 'none' | 'pinned' | 'changed'
}

const DAY = 86400e3

// createdAt names the draft with the time at which this browser has created a network.
export const createdAt = (network: string) => `created ${network.toLowerCase()}`

// useTrust compares the identity that the managed service reports with the pin. At first
// contact it pins the identity.
export function useTrust(n: Network | undefined): Trust {
  const reported = n?.status.serviceCertificate
  const name = n?.name.toLowerCase() ?? ''
  const q = useQuery({
    queryKey: ['pin', name, reported],
    enabled: !!n,
    staleTime: Infinity,
    queryFn: async (): Promise<Trust> => {
      const pin = await db.pin(name)
      if (!reported) return { pin, state: pin ? 'pinned' : 'none' }
      const cert = firstCertificate(reported)
      const current = await keyFingerprint(parsePEMCertificate(cert))
      if (!pin) {
        const made = Date.now() - ((await db.draft<number>(createdAt(name))) ?? 0) < DAY
        const first: db.Pin = {
          network: name,
          key: current,
          certificate: cert,
          how: made ? 'made here' : 'first seen',
          at: Date.now(),
        }
        await db.putPin(first)
        return { pin: first, current, state: 'pinned' }
      }
      if (pin.key === current) {
        if (pin.certificate !== cert) await db.putPin({ ...pin, certificate: cert }) // renewed: same key
        return { pin, current, state: 'pinned' }
      }
      const digestOf = (pem: string) => certificateDigest(parsePEMCertificate(pem))
      const digests = { current: await digestOf(cert), pinned: await digestOf(pin.certificate).catch(() => '') }
      return { pin, current, digests, state: 'changed' }
    },
  })
  useEffect(() => db.onChange(() => void queries.invalidateQueries({ queryKey: ['pin', name] })), [name])
  return q.data ?? { state: 'unknown' }
}

const digits = (s: string) => s.replace(/[\s:]/g, '').toLowerCase()
const groups = (s: string) => s.replace(/.{4}/g, '$& ').trim()

export function IdentityChanged({ n, trust }: { n: Network; trust: Trust }) {
  const [typed, setTyped] = useState('')
  const pinned = trust.pin!
  const matches = (text: string) => [trust.current, trust.digests?.current].includes(digits(text))
  // The whole fingerprint is the confirmation. Only the user's input pins, never a response of the server.
  const enter = (text: string) => {
    setTyped(text)
    if (matches(text))
      void db.putPin({
        network: n.name,
        key: trust.current!,
        certificate: n.status.serviceCertificate!,
        how: 'by you',
        at: Date.now(),
        code: pinned.code,
        anchor: pinned.anchor,
        earlierAnchors: pinned.earlierAnchors,
        before: [
          ...(pinned.before ?? []),
          {
            key: pinned.key,
            certificate: pinned.certificate, // receipts from before the recovery need it
            certificateDigest: trust.digests?.pinned,
            until: Date.now(),
          },
        ],
      })
  }
  return (
    <Panel tone="red" title="The identity of the service has changed">
      <div role="alert" className="stack">
        <p className="prose">
          The managed service reports another identity for <b>{n.name}</b> than this browser has pinned. A recovery or a
          restore changes the identity, but so does an attack. This browser blocks the network until you confirm the new
          identity.
        </p>
        <dl className="facts">
          <dt>Pinned ({db.origins[pinned.how]})</dt>
          <dd className="hash">{groups(pinned.key)}</dd>
          <dt>Reported now</dt>
          <dd className="hash">{groups(trust.current ?? '')}</dd>
        </dl>
        <p className="prose">
          Ask another member or the operator for the new fingerprint, by phone or in person. They can print it with:
        </p>
        <Cli line={getIdentity(n.status.appUri)} />
        <Field
          label="Fingerprint of the new identity, 64 hex digits"
          value={typed}
          onChange={enter}
          hint="If it matches, this browser pins the new identity"
          error={
            digits(typed).length >= 64 && !matches(typed)
              ? 'This fingerprint differs from the reported one.'
              : undefined
          }
        />
      </div>
    </Panel>
  )
}
