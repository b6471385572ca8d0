// Requests to the register.
import { send } from 'kit/web'

export const ask = (method: 'GET' | 'POST', path: string, body?: Uint8Array) =>
  send(undefined, method, path, body, {
    accept: 'application/json',
    ...(body && { 'content-type': 'application/cose' }),
  })

export const read = async <T>(path: string) => (await ask('GET', path)).json<T>()
