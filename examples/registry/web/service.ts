// Requests to the register.
import { type Answer, ServiceError, send } from 'kit/web'

const ATTEMPTS = 120

/** Calls the register. Asks again while a transaction is not committed or not read yet; every call can be repeated. */
export async function ask(method: 'GET' | 'POST', path: string, body?: Uint8Array): Promise<Answer> {
  const headers = { accept: 'application/json', ...(body && { 'content-type': 'application/cose' }) }
  for (let attempt = 1; ; attempt++) {
    try {
      return await send(undefined, method, path, body, headers)
    } catch (error) {
      if (!(error instanceof ServiceError) || error.status !== 503 || attempt === ATTEMPTS) throw error
      await new Promise(resolve => setTimeout(resolve, 250))
    }
  }
}

export const read = async <T>(path: string) => (await ask('GET', path)).json<T>()
