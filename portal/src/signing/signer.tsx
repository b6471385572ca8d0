// The choice of a member and of the key that signs.
import { useMemo, useState } from 'react'
import type { Member } from '../api/portal'
import type { Held } from '../crypto/keys'
import { parsePEMCertificate } from '../crypto/x509'
import { Choices, Loading, Notice, ProblemView, plain } from '../ui/ui'
import { memberName, useMembers } from '../network/members'
import { isOperator } from '../operator'
import { curveOf } from './message'

const ELSEWHERE = 'elsewhere'

export interface Signer {
  memberId: string // '' if no member can sign
  certificate: string
  curve: string
  key?: Held // undefined: the key is not in this browser
}

export interface Signers {
  signer: Signer
  loaded: boolean // the members, and the keys of this browser
  error: unknown
  keys: Held[]
  members: Member[] // who can sign with a key that is elsewhere
  names: Record<string, string> // of all members by ID
  choose: (key: string) => void
  chooseMember: (id: string) => void
}

// useSigner returns the chosen signer and the choices: active members, or only one of them.
// With anyStatus, members that are not active yet can sign too. Those in except cannot.
export function useSigner(network: string, only?: string, anyStatus?: boolean, except: string[] = []): Signers {
  const { held, members, loaded, error } = useMembers(network)
  const [choice, choose] = useState('')
  const [member, chooseMember] = useState('')
  const [excluded] = useState(except) // the signer must stay when its own message adds it to the list
  const able = members.filter(
    m => (!only || m.memberId === only) && !excluded.includes(m.memberId) && (anyStatus || m.status === 'Active'),
  )
  const keys = held.filter(k => able.some(m => m.memberId === k.memberId))
  const people = able
    .filter(m => !isOperator(m))
    .sort((a, b) => memberName(a, a.memberId).localeCompare(memberName(b, b.memberId)))
  const key = choice ? keys.find(k => k.memberId === choice) : keys[0]
  if (!choice && key) choose(key.memberId) // else the server's next list could change the key just before the click
  const memberId = key?.memberId ?? (member || only || people[0]?.memberId || '')
  const certificate = members.find(m => m.memberId === memberId)?.certificate ?? ''
  const curve = useMemo(() => {
    try {
      return certificate ? parsePEMCertificate(certificate).algorithm : 'P-384'
    } catch {
      return 'P-384'
    }
  }, [certificate])
  const names = Object.fromEntries(members.map(m => [m.memberId, memberName(m, m.memberId)]))
  return {
    signer: { memberId, certificate, curve: key ? curveOf(key) : curve, key },
    loaded,
    error,
    keys,
    members: people,
    names,
    choose,
    chooseMember,
  }
}

export function SignerChoice({ by, only }: { by: Signers; only?: boolean }) {
  const { signer, keys, members } = by
  if (!by.loaded) return by.error ? <ProblemView error={by.error} /> : <Loading what="your keys" />
  return (
    <>
      {members.length === 0 && <p className="error">No member of this network can sign this message now.</p>}
      {keys.length === 0 && members.length > 0 && (
        <Notice tone="info">
          <p>
            This browser has no key that can sign this.{' '}
            <a href="/portal/keys" target="_blank" rel="noopener">
              Import your key file
            </a>{' '}
            in a new tab, or sign elsewhere: download the request, sign it with an HSM or openssl, and enter the
            signature.
          </p>
        </Notice>
      )}
      {keys.length > 0 && (
        <Choices
          label="Sign with"
          value={signer.key?.memberId ?? ELSEWHERE}
          onChange={by.choose}
          options={[
            ...keys.map(k => ({
              value: k.memberId,
              name: k.label,
              text: (
                <>
                  key in this browser, <span className="mono">{k.memberId.slice(0, 8)}…</span>
                </>
              ),
            })),
            {
              value: ELSEWHERE,
              name: 'Elsewhere',
              text: 'with an HSM, a token or openssl: download the request, enter the signature',
            },
          ]}
        />
      )}
      {!signer.key && !only && (
        <Choices
          label="As"
          value={signer.memberId}
          onChange={by.chooseMember}
          options={members.map(m => ({
            value: m.memberId,
            name: plain(memberName(m, m.memberId)),
            text: m.memberId.slice(0, 8),
          }))}
        />
      )}
    </>
  )
}
