// Reads a trust file for the offline functions. The rules for successions are in verifier.wasm.
import { base64, bytesOf, type Content } from './bytes.js'
import { type ConnectOptions, compiled, type Platform } from './connect.js'
import { EvidenceError } from './errors.js'
import { checkOptions } from './options.js'
import { TrustFile } from './signature.js'
import { parseTxID } from './txid.js'
import { Certificate } from './x509.js'

export interface TrustFileOptions extends Pick<ConnectOptions, 'verifier'> {
  /** What `synod trust successions` has saved. It is needed after a recovery, and may be from anybody. */
  successions?: Content
}

interface Keys {
  error?: { reason: string; message: string }
  service_certificate: string
  earlier?: { certificate: string; first: string; last: string }[]
}

export async function parseTrustFileOn(
  platform: Pick<Platform, 'load'>,
  content: Content,
  options: TrustFileOptions = {},
): Promise<TrustFile> {
  checkOptions('parseTrustFile', options)
  const [{ runVerifier }, module] = await Promise.all([import('./verifier.js'), compiled(platform, options.verifier)])
  const successions = options.successions === undefined ? undefined : base64(bytesOf(options.successions))
  const keys = await runVerifier<Keys>(module, { offline: { policy: base64(bytesOf(content)), successions } })
  if (keys.error) throw new EvidenceError(keys.error.reason, keys.error.message)
  const earlier = (keys.earlier ?? []).map(({ certificate, first, last }) => ({
    certificate: Certificate.fromPEM(certificate),
    epoch: { start: parseTxID(first), end: parseTxID(last) },
  }))
  return new TrustFile(Certificate.fromPEM(keys.service_certificate), earlier)
}
