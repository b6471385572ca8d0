// What a network has now. Forms offer it as choices, and begin with it.
import { useQuery } from '@tanstack/react-query'
import { presentRows } from '../api/application'
import * as api from '../api/portal'
import { useTrust } from '../network/trust'
import { text, unbase64 } from '../crypto/bytes'
import { nameOf } from '../titles'

export interface Party {
  id: string
  name: string
  data?: unknown
  holdsShare?: boolean
}

export interface Present {
  identity?: string // the certificate of the service
  period?: number // of retention, in seconds; 0 for none
  members?: Party[]
  users?: Party[]
  issuers?: Party[]
  threshold?: number
  runtime?: Record<string, number | boolean> // the options that members have set
  constitution?: string
  machines?: { chipIds?: string[]; platformFlags?: Record<string, boolean> } // where nodes on SEV-SNP may run
}

export type Part = Exclude<keyof Present, 'identity'>

const party = (id: string, certificate: string, data: unknown): Party => ({
  id,
  data,
  name: nameOf(data, certificate) || id.slice(0, 8),
})

const readers: { [P in Part]: (n: string) => Promise<Present[P]> } = {
  members: async n =>
    (await api.members(n)).map(m => ({
      ...party(m.memberId, m.certificate, m.memberData),
      holdsShare: m.status === 'Active' && !!m.publicEncryptionKey && m.recoveryRole !== 'Owner',
    })),
  users: async n => (await api.users(n)).map(u => party(u.userId, u.certificate, api.dataOfUser(u))),
  issuers: async n =>
    Object.keys((await api.node<{ issuers?: object }>(n, 'gov/service/jwk')).body.issuers ?? {}).map(id => ({
      id,
      name: id,
    })),
  threshold: async n =>
    (await api.node<{ configuration?: { recoveryThreshold: number } }>(n, 'gov/service/info')).body.configuration
      ?.recoveryThreshold ?? 0,
  period: async n =>
    (await api.node<{ retention?: { period_seconds?: number } }>(n, 'node/state')).body.retention?.period_seconds ?? 0,
  constitution: async n => String((await api.node<string>(n, 'gov/service/constitution')).body),
  machines: async n => (await api.node<{ snp?: Present['machines'] }>(n, 'gov/service/join-policy')).body.snp ?? {},
  async runtime(n) {
    const value = (await presentRows(n, 'public:ccf.gov.js_runtime_options'))[0]?.value
    return value ? JSON.parse(text(unbase64(value))) : {}
  },
}

export const partQuery = <P extends Part>(n: string, part: P) => ({
  queryKey: ['network', n.toLowerCase(), 'present', part],
  queryFn: (): Promise<Present[P]> => readers[part](n),
  meta: { signed: true },
})

const usePart = <P extends Part>(n: string, part: P, wanted: Part[]) =>
  useQuery({ ...partQuery(n, part), enabled: wanted.includes(part) })

// usePresent reads some parts. Each is read on its own, so that one failure does not hide the others.
export function usePresent(n: api.Network, wanted: Part[]) {
  const { pin } = useTrust(n)
  const reads = {
    members: usePart(n.name, 'members', wanted),
    users: usePart(n.name, 'users', wanted),
    issuers: usePart(n.name, 'issuers', wanted),
    threshold: usePart(n.name, 'threshold', wanted),
    period: usePart(n.name, 'period', wanted),
    runtime: usePart(n.name, 'runtime', wanted),
    constitution: usePart(n.name, 'constitution', wanted),
    machines: usePart(n.name, 'machines', wanted),
  }
  const parts = Object.fromEntries(Object.entries(reads).map(([part, q]) => [part, q.data]))
  return { reads, present: { ...parts, identity: pin?.certificate } as Present }
}
