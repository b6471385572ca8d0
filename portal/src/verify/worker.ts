// The worker that runs the Go verifier.
import { setFiles } from './fs' // first: it installs the file system
import '../../generated/wasm_exec.js'
import { readPieces } from './pieces'
import type { WorkerResponse, WorkerRequest } from './verifier'

interface Verifier {
  receipt(body: Uint8Array, options: string): string
  digest(salt?: Uint8Array): { write(buffer: Uint8Array, size: number): void; finish(): string }
  ledger(options: string, progress: (json: string) => void): Promise<string>
  entry(seqno: number): Promise<string>
  evidence(input: string): string
  service(input: string): string
  audit(input: string): string
  round(input: string): string
  share(share: Uint8Array, options: string): string
  ownShare(encrypted: Uint8Array, options: string): string
}

declare const Go: new () => { importObject: WebAssembly.Imports; run(i: WebAssembly.Instance): Promise<void> }

let ready: Promise<Verifier> | undefined

async function start(source: string | ArrayBuffer): Promise<Verifier> {
  const bytes = typeof source === 'string' ? await (await fetch(source)).arrayBuffer() : source
  const go = new Go()
  const { instance } = await WebAssembly.instantiate(bytes, go.importObject)
  void go.run(instance)
  return (globalThis as unknown as { synodVerifier: Verifier }).synodVerifier
}

const post = (a: WorkerResponse) => postMessage(a)

addEventListener('message', async (e: MessageEvent<WorkerRequest>) => {
  const q = e.data
  try {
    if (q.kind === 'start') {
      ready ??= start(q.wasm)
      await ready
      return post({ id: q.id, done: 'null' })
    }
    const v = await ready!
    if (q.kind === 'receipt') post({ id: q.id, done: v.receipt(q.body, q.options) })
    if (q.kind === 'evidence' || q.kind === 'service' || q.kind === 'audit' || q.kind === 'round')
      post({ id: q.id, done: v[q.kind](q.input) })
    if (q.kind === 'share' || q.kind === 'ownShare') {
      const done = v[q.kind](q.share, q.options)
      q.share.fill(0)
      post({ id: q.id, done })
    }
    if (q.kind === 'ledger') {
      setFiles(q.files)
      post({ id: q.id, done: await v.ledger(q.options, json => post({ id: q.id, progress: json })) })
    }
    if (q.kind === 'digest') {
      const digest = v.digest(q.salt)
      const whole = await readPieces(q.file, digest.write, percent => post({ id: q.id, progress: `${percent}` }))
      post({ id: q.id, done: whole ? digest.finish() : 'null' })
    }
    if (q.kind === 'entry') post({ id: q.id, done: await v.entry(q.seqno) })
  } catch (error) {
    post({ id: q.id, failed: String(error) })
  }
})
