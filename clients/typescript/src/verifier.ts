// Runs verifier.wasm, a WASI command: JSON in, JSON out. It gets no files and no network.
import { File, OpenFile, WASI } from '@bjorn3/browser_wasi_shim'
import { utf8 } from './bytes.js'
import { EvidenceError, messageOf } from './errors.js'

export interface Verdict {
  need?: string[]
  error?: { stage: 'identity' | 'evidence' | 'policy'; reason: string; message: string }
  trusted?: {
    service_certificate: string
    previous?: string[] | null
    members?: string
    hardware?: boolean
    matched?: string
    root?: unknown
    warnings?: string[]
  }
}

export async function runVerifier<T = Verdict>(module: WebAssembly.Module, input: object): Promise<T> {
  const files = [new File(utf8(JSON.stringify(input))), new File([]), new File([])]
  const text = (fd: number) => new TextDecoder().decode(files[fd].data)
  const wasi = new WASI(
    ['verifier'],
    [],
    files.map(file => new OpenFile(file)),
    { debug: false },
  )
  try {
    const instance = await WebAssembly.instantiate(module, { wasi_snapshot_preview1: wasi.wasiImport })
    const status = wasi.start(instance as unknown as Parameters<WASI['start']>[0])
    if (status !== 0) throw new Error(`status ${status}`)
    return JSON.parse(text(1))
  } catch (cause) {
    throw new EvidenceError('verifier', `the verifier failed: ${messageOf(cause)} ${text(2).slice(0, 500)}`, { cause })
  }
}
