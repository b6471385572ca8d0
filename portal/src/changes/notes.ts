// Members' signed comments and source statements on a proposal. The rules are in Go: internal/consortium/notes.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as api from '../api/portal'
import { text } from '../crypto/bytes'
import * as db from '../crypto/db'
import { fingerprintOf } from '../crypto/x509'
import { direct, isOpen } from '../trust/node'
import { run, type NoteList, type NoteSummary } from '../trust/tasks'
import { useDerived } from '../ui/derived'

export interface Notes extends NoteSummary {
  // Why no node has confirmed the list. The managed service could then withhold a "differs", or pass off the
  // proposer or a former member as another member. So the source is not verified.
  doubt?: string
}

interface About {
  service: string
  id: string
  digest: string
}

const none: NoteSummary = { source: 'unverified', statements: [], comments: [], ignored: [] }
const pathOf = (id: string) => `gov/members/proposals/${encodeURIComponent(id)}/notes`
const causeOf = (e: unknown) => (e instanceof Error ? e.message : String(e))
const check = async (about: About, list: NoteList) => (list.value.length ? run('notes', { about, list }) : none)

async function fromNode(n: api.Network, about: About): Promise<Notes> {
  if (n.refused?.govern) throw new Error('Your role does not allow connections to a node.')
  if (!(await isOpen(n.name))) throw new Error('The service is not open yet.')
  const { status, body } = await direct(n.name, about.service)(`/${pathOf(about.id)}?api-version=${api.GOV}`)
  if (status !== 200) throw new Error(`The node has responded with status ${status}.`)
  return check(about, JSON.parse(text(body)))
}

// fromServer leaves out signers that this browser's trust file does not have: the server could have made them up.
async function fromServer(network: string, about: About, list: NoteList): Promise<NoteSummary> {
  const trusted = (await db.pin(network))?.trustFile?.consortium.members
  const keys = await Promise.all(list.value.map(m => fingerprintOf(m.certificate)))
  const known = list.value.filter((_, i) => !trusted || trusted.some(m => m.key === keys[i]))
  const found = await check(about, { ...list, value: known })
  const strangers = known.length < list.value.length ? ['its signer is not in this browser’s trust file'] : []
  return {
    ...found,
    source: found.source === 'differs' ? 'differs' : 'unverified',
    ignored: [...found.ignored, ...strangers],
  }
}

async function readNotes(n: api.Network, about: About, reported?: NoteList | null): Promise<Notes> {
  try {
    return await fromNode(n, about)
  } catch (e) {
    const found = reported ? await fromServer(n.name, about, reported).catch(() => none) : none
    return { ...found, doubt: causeOf(e) }
  }
}

// useNotes polls the managed service only to learn when to ask a node again. If an application waits for votes,
// it asks even when the server reports no notes. fresh is undefined while it asks.
export function useNotes(n: api.Network, id: string, service = '', digest = '', deploys = false) {
  const [asked, setAsked] = useState(0)
  const { data, isFetched, refetch } = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'proposal', id, 'notes'],
    queryFn: async () => (await api.nodeOrNone<NoteList>(n.name, pathOf(id))) ?? null,
    refetchInterval: q => (q.state.data?.proposerId || q.state.error ? 5000 : false),
  })
  const { value, last } = useDerived(async (): Promise<Notes | undefined> => {
    if (!service || !digest || !isFetched) return undefined
    if (!deploys && !data?.value?.length) return none
    return readNotes(n, { service, id, digest }, data)
  }, [n.name, id, service, digest, deploys, data, isFetched, asked])
  const refresh = () => {
    setAsked(asked + 1)
    void refetch()
  }
  return { notes: last, fresh: value, refresh }
}
