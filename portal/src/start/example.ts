// What the sample data of all examples have in common.
import * as api from '../api/portal'
import { callOnce } from '../call/once'
import { text, utf8, type Bytes } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import type { Descriptions } from '../descriptions'
import type { Action } from '../intents'
import type { Prefilled } from '../propose/values'
import { plain } from '../ui/format'

// A Vote is a proposal that the sample needs.
export interface Vote {
  label: string
  about: string
  actions: Action[]
  keyArgument?: string // as for SignDialog
}

export interface Result {
  title: string
  columns: string[]
  rows: string[][]
  note: string
  file?: { name: string; content: Bytes }
}

export interface Example {
  paths: string[] // of endpoints, by which the application is recognised
  allowedBy?(constitution: Descriptions): boolean // if an earlier release's constitution refuses the sample
  promise: string // what the sample shows
  effect: string // on real data
  remains: string // after the removal
  // access is for the key that a person creates in the application, or by a guide if the application has no web page.
  access: { action: string; label: string; hint: string; guide?: string }
  // participation fills the forms of all that a first real user needs, where the action of access is not enough.
  participation?(network: string, name: string): Promise<Prefilled>
  parties: string[] // each gets a key
  keyArgument: string // in which the actions of the admission have these keys
  admission(keys: Held[]): Promise<Action[]>
  // find returns the actions that remove all samples, and whether one of them has these keys.
  // hasRealParty is for an application whose parties are not users of the network.
  find(n: api.Network, keys: Held[]): Promise<{ removal: Action[]; ours: boolean; hasRealParty?: boolean }>
  // advance reads how far the sample has come, and goes on from there.
  advance(n: api.Network, keys: Held[]): Promise<{ vote?: Vote; result?: Result }>
}

// sampleName is new with each set of keys, so a sample never replaces what members have made.
export const sampleName = (keys: Held[]) => `sample-${keys[0]!.memberId.slice(0, 8)}`
export const isSampleName = (name: string) => /^sample-[0-9a-f]{8}$/.test(name)

// send calls a node of the pinned service: by POST, if there is a body. It returns only what is committed.
export async function send(n: api.Network, target: string, body?: object, key?: Held): Promise<Bytes> {
  const signed = body instanceof Uint8Array
  const headers = Object.entries({
    accept: 'application/json',
    'content-type': signed ? 'application/cose' : 'application/json',
  })
  const bytes = signed ? (body as Bytes) : utf8(body ? JSON.stringify(body) : '')
  return await call(n, { method: body ? 'POST' : 'GET', target, headers, body: bytes }, key)
}

// call is send for any request.
export async function call(n: api.Network, request: Parameters<typeof callOnce>[1], key?: Held): Promise<Bytes> {
  const { target } = request
  const r = await callOnce(n, request, key)
  if (r.status >= 300)
    throw new Error(`${target} has responded with status ${r.status}: ${plain(text(r.body).slice(0, 400))}`)
  if (r.cut) throw new Error(`The response to ${target} is incomplete.`)
  return r.body
}

export const ask = async <T>(...request: Parameters<typeof send>) => JSON.parse(text(await send(...request))) as T

export const addUser = (key: Held, data: object): Action => ({
  name: 'set_user',
  args: { cert: key.certificate, user_data: { name: key.label, ...data } },
})

export function isSampleUser(user: api.User): boolean {
  const data = api.dataOfUser(user)
  return data.role === 'sample' || data.sample === true
}

// findUsers asks a node itself: the managed service could pass off a real user as a sample, to have it removed.
export const findUsers: Example['find'] = async (n, keys) => {
  const all = await ask<{ value: api.User[] }>(n, `/gov/service/users?api-version=${api.GOV}`)
  const ids = all.value
    .filter(isSampleUser)
    .map(u => u.userId)
    .sort()
  return {
    removal: ids.map(user_id => ({ name: 'remove_user', args: { user_id } })),
    ours: keys.length > 0 && keys.every(k => ids.includes(k.memberId)),
  }
}
