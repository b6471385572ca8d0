// Pins: the service identity that this browser expects for each network.
import { useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'
import type { Network } from '../api/portal'
import { queries } from '../api/live'
import * as db from '../crypto/db'
import { firstCertificate } from '../crypto/pem'
import { certificateDigest, keyFingerprint, parsePEMCertificate } from '../crypto/x509'
import type { Followed } from '../trust/tasks'

export interface Trust {
  pin?: db.Pin
  current?: string // SHA-256 of the key that the managed service reports
  digest?: string // of the reported certificate, if the identity has changed
  state: 'unknown' | 'none' | 'pinned' | 'changed'
}

const DAY = 86400e3

// createdAt names the draft with the time at which this browser has created a network.
export const createdAt = (network: string) => `created ${network.toLowerCase()}`

// ownTrustFile returns the trust file, unless its members are only the word of the managed service.
export const ownTrustFile = (pin?: db.Pin) => (pin?.trustFile?.relayed ? undefined : pin?.trustFile)

// needsReview reports whether the trust file refuses the open service, or is outdated. Missing signatures of a
// recovery are no such fault: members are asked for them.
export function needsReview(pin?: db.Pin, state?: Pick<Followed, 'refusal' | 'unsigned'>): boolean {
  if (state?.unsigned) return false
  return state?.refusal ? state.refusal.reason !== 'not_open' : !!pin?.trustFile?.warnings?.length
}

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
        if (pin.certificate !== cert) await db.changePin(pin, now => ({ ...now, certificate: cert })) // renewed: same key
        return { pin, current, state: 'pinned' }
      }
      return { pin, current, digest: await certificateDigest(parsePEMCertificate(cert)), state: 'changed' }
    },
  })
  useEffect(() => db.onChange(() => void queries.invalidateQueries({ queryKey: ['pin', name] })), [name])
  return q.data ?? { state: 'unknown' }
}
