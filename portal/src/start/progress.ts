// How far sample data has come. This browser stores only the keys: all else is read from the service, so
// the work goes on after any interruption.
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import * as api from '../api/portal'
import * as db from '../crypto/db'
import { hold, makeMember, type Held } from '../crypto/keys'
import { findDuplicate } from '../network/votes'
import { certificateTime } from '../signing/clock'
import type { Example, Result, Vote } from './example'

export interface Progress {
  removal?: Vote // if the network has sample data
  vote?: Vote // that it needs next
  hasRealParty?: boolean // as Example.find returns it
  result?: Result
  failure?: unknown // of the work. The removal stays possible
  waiting?: string // the ID of an open proposal
}

const placeOf = (n: api.Network) => `sample keys of ${n.name.toLowerCase()}`

// begin creates keys that cannot be exported, and returns the proposal that admits them.
export async function begin(n: api.Network, example: Example): Promise<Vote> {
  const keys = await Promise.all(
    example.parties.map(async name => hold(await makeMember(name, false, certificateTime()), n.name, name, false)),
  )
  await db.putDraft(placeOf(n), keys)
  const about = `${example.effect} The keys stay in this browser.`
  return { label: 'Add sample data', about, actions: await example.admission(keys), keyArgument: example.keyArgument }
}

async function proceed(n: api.Network, example: Example, offered: boolean): Promise<Progress> {
  const keys = (await db.draft<Held[]>(placeOf(n))) ?? []
  if (!keys.length && !offered) return {}
  const open = async (actions?: Vote['actions']) => actions && (await findDuplicate(n.name, { actions }))?.proposalId
  // Read first: a proposal that is accepted between the two reads must not look like none.
  const admitting = keys.length ? await open(await example.admission(keys)) : undefined
  const { removal, ours, hasRealParty } = await example.find(n, keys)
  if (!removal.length) {
    if (!admitting && !offered) await db.dropDraft(placeOf(n))
    return { waiting: admitting, hasRealParty }
  }
  const next: Progress = ours ? await example.advance(n, keys).catch(failure => ({ failure })) : {}
  return {
    ...next,
    hasRealParty,
    removal: {
      label: 'Remove sample data',
      about: `The sample’s keys lose all access. ${example.remains}`,
      actions: removal,
    },
    waiting: (await open(removal)) ?? (await open(next.vote?.actions)),
  }
}

// useProgress goes on whenever a proposal is made or decided. Unless sample data is offered, it follows only
// what this browser has begun.
export function useProgress(n: api.Network, example: Example | undefined, offered: boolean) {
  const name = n.name.toLowerCase()
  const states = useQuery({
    queryKey: ['network', name, 'states of proposals'],
    queryFn: async () =>
      (await api.proposals(n.name))
        .map(p => p.proposalId + p.proposalState)
        .sort()
        .join(),
    enabled: !!example,
    refetchInterval: 5000,
  })
  return useQuery({
    queryKey: ['sample', name, states.data, offered],
    // Without the lock, two tabs would both write what is missing.
    queryFn: async ({ signal }) =>
      await navigator.locks.request(placeOf(n), { signal }, () => proceed(n, example!, offered)),
    enabled: !!example && !states.isPending,
    placeholderData: keepPreviousData,
    refetchOnWindowFocus: false,
    gcTime: 0,
  })
}
