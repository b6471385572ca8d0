// The worker that speaks TLS with a node, through a tunnel of the managed service.
import '../../generated/wasm_exec.js'
import { base64, unbase64, type Bytes } from '../crypto/bytes'
import { derSignature } from '../crypto/der'
import { signBytes } from './signed'

export interface Job {
  wasm: string
  tunnel: string // its address
  session: Record<string, string>
  request: string // for the Go code
  key?: CryptoKey
}

type Step = (b: Bytes) => Promise<Bytes>
declare const Go: new () => { importObject: WebAssembly.Imports; run(i: WebAssembly.Instance): Promise<void> }
declare function synodCall(request: string, exchange: Step, sign: Step, done: (json: string) => void): void

const CALL_MAX = 30_000 // milliseconds

let ready: Promise<void> | undefined

async function start(wasm: string) {
  const go = new Go()
  void go.run((await WebAssembly.instantiateStreaming(fetch(wasm), go.importObject)).instance)
}

function exchanger(job: Job): Step {
  const end = Date.now() + CALL_MAX
  return async out => {
    if (Date.now() > end) throw new Error(`the limit of ${CALL_MAX / 1000} s has passed`)
    const r = await fetch(job.tunnel, {
      method: 'POST',
      headers: { ...job.session, 'Content-Type': 'application/json' },
      body: JSON.stringify({ data: base64(out) }),
    })
    const got = (await r.json()) as { data: string; closed?: boolean; error?: { message: string } }
    if (got.error || got.closed) throw new Error(got.error?.message ?? 'the node closed the connection')
    return unbase64(got.data)
  }
}

addEventListener('message', async ({ data: job, ports: [port] }: MessageEvent<Job>) => {
  const done = (json: string) => port!.postMessage(json)
  try {
    ready ??= start(job.wasm)
    await ready
    if (!job.tunnel) return done('') // only loaded
    synodCall(job.request, exchanger(job), async b => derSignature(await signBytes(job.key!, b)), done)
  } catch (e) {
    ready = undefined
    done(JSON.stringify({ error: `cannot load the console, so nothing was sent: ${e}` }))
  }
})
