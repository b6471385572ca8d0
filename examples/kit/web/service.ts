// Requests to the service that the page comes from.
import {
  Certificate,
  concat,
  connectToOrigin,
  hex,
  RequestError,
  type Result,
  readBody,
  type Service,
  sha256,
  utf8,
} from './client'
import type { Identity } from './identity'

let connecting: Promise<Service> | undefined

function service(): Promise<Service> {
  connecting ??= connectToOrigin().catch(error => {
    connecting = undefined
    throw error
  })
  return connecting
}

/**
 * Calls the application; `path` is below /app. With `who`, the request is signed, and its method cannot be GET.
 * The promise is fulfilled when the transaction is committed and its receipt is verified.
 */
export async function send(
  who: Identity | undefined,
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Result> {
  const url = new URL(`/app${path}`, location.href)
  const call = { method: method.toUpperCase(), path: url.pathname + url.search, body, headers, signer: who }
  if (who) call.body = await withIntent(call.method, call.path, body)
  try {
    return await (await service()).call(call)
  } catch (error) {
    if (error instanceof RequestError && error.response.text().includes('Signer is not a known user')) {
      error.message = 'The members have not added your key yet. Send them your certificate.'
    }
    throw error
  }
}

/** Calls the application without a signature. */
export const get = (path: string) => send(undefined, 'GET', path)

/** Fetches and verifies the COSE receipt of a transaction. */
export const receipt = async (transactionId: string) => (await (await service()).receipt(transactionId)).bytes

/** Asks each time: members can renew the certificate. */
export const serviceCertificate = async (): Promise<string> =>
  (await (await service()).read('/node/network')).json<{ service_certificate: string }>().service_certificate

// ../app/signed.ts checks this form.
async function withIntent(method: string, path: string, body: unknown): Promise<Uint8Array> {
  const [bytes = new Uint8Array()] = await readBody(body)
  const service = hex(sha256(Certificate.fromPEM(await serviceCertificate()).der))
  const intent = { method, path, service, at: Date.now(), nonce: hex(crypto.getRandomValues(new Uint8Array(16))) }
  return concat([utf8(`${JSON.stringify(intent)}\n`), bytes])
}
