// Finds the files of a ledger in what a user has chosen, such as a backup's tar archive. An archive is hostile, and may
// be large: only its headers are read here, and its files are slices of it. The rules are those of internal/verify/unpack.

export interface Named {
  name: string
  blob: Blob
}

const BLOCK = 512 // bytes
const EXPANSION_MAX = 200
const EXPANSION_FREE = 64 << 20 // bytes
const MEMBERS_MAX = 1 << 20
const PIECE = 1 << 20 // bytes that are read at once, and the size of an extended header
const TRUNCATED = 'it ends too early: download it again'

const refusal = (why: string) => new Error(`The archive is refused: ${why}.`)
const quoted = (path: string) => JSON.stringify(path.slice(0, 200))
const read = async (b: Blob, from: number, length: number) =>
  new Uint8Array(await b.slice(from, from + length).arrayBuffer())
const textOf = (b: Uint8Array) => new TextDecoder().decode(b).split('\0')[0]!
const baseOf = (path: string) => path.slice(path.lastIndexOf('/') + 1)
const dirOf = (path: string) => path.slice(0, path.lastIndexOf('/') + 1)
const isLedgerFile = (f: Named) => /^ledger_\d/.test(baseOf(f.name))
const isLitter = (f: Named) => /^(\._|\.DS_Store$)/.test(baseOf(f.name)) // of macOS

// ledgerFilesOf replaces each archive by its files, and returns all by their names without directories.
export async function ledgerFilesOf(chosen: Named[], stop?: AbortSignal): Promise<Named[]> {
  let files: Named[] = []
  for (const f of chosen.filter(f => !isLitter(f))) {
    const archive = isLedgerFile(f) ? undefined : await tarOf(f.blob, stop)
    files = files.concat(archive ? await filesIn(archive, stop) : [f])
  }
  // The verifier would see only one of two files with the same name.
  const seen = new Set<string>()
  for (const { name } of files.filter(isLedgerFile)) {
    if (seen.has(name)) throw new Error(`There are two files named ${quoted(name)}. Verify one ledger at a time.`)
    seen.add(name)
  }
  checkStop(stop)
  return files
}

function checkStop(stop?: AbortSignal) {
  if (stop?.aborted) throw new Error('Verification was stopped.')
}

// tarOf goes by the content, because browsers rename and decompress downloads.
async function tarOf(file: Blob, stop?: AbortSignal): Promise<Blob | undefined> {
  const [first, second] = await read(file, 0, 2)
  const plain = first === 0x1f && second === 0x8b ? await gunzip(file, stop) : file
  return textOf(await read(plain, 257, 5)) === 'ustar' ? plain : undefined
}

// gunzip returns a blob, which a browser keeps on its disk if it is large.
async function gunzip(file: Blob, stop?: AbortSignal): Promise<Blob> {
  const reader = file.stream().pipeThrough(new DecompressionStream('gzip')).getReader()
  const pieces: Blob[] = []
  let size = 0
  for (;;) {
    const { value } = await reader.read().catch(() => {
      throw refusal('its compressed data is damaged, or ends too early')
    })
    checkStop(stop)
    if (!value) return new Blob(pieces)
    size += value.length
    if (size > EXPANSION_FREE + EXPANSION_MAX * file.size) {
      await reader.cancel()
      throw refusal(`it unpacks to more than ${EXPANSION_MAX} times its size. If you expect that, unpack it yourself`)
    }
    pieces.push(new Blob([value]))
  }
}

async function filesIn(archive: Blob, stop?: AbortSignal): Promise<Named[]> {
  const files = (await membersOf(archive, stop)).filter(f => !isLitter(f))
  const dirs = new Set(files.filter(isLedgerFile).map(f => dirOf(f.name)))
  if (dirs.size > 1) throw refusal('it has ledger files in several directories. Unpack it, and choose one')
  if (!dirs.size) throw new Error('The archive has no ledger files.')
  return files.map(f => ({ name: baseOf(f.name), blob: f.blob }))
}

async function membersOf(archive: Blob, stop?: AbortSignal): Promise<Named[]> {
  const members = new Map<string, Blob>()
  let next: Extended = {}
  let at = 0
  for (let count = 0; count < MEMBERS_MAX; count++) {
    checkStop(stop)
    const block = await read(archive, at, BLOCK)
    if (block.length < BLOCK) throw refusal(TRUNCATED)
    if (!block.some(Boolean)) {
      await checkEnd(archive, at)
      return [...members].map(([name, blob]) => ({ name, blob }))
    }
    const header = parseHeader(block)
    const isExtension = 'xgL'.includes(header.type)
    const { path, size } = isExtension ? header : { ...header, ...next }
    const blob = archive.slice(at + BLOCK, at + BLOCK + size)
    if (blob.size < size) throw refusal(TRUNCATED)
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK
    if (isExtension) {
      // Tools disagree about which of several names counts.
      if (size > PIECE || next.path !== undefined) throw refusal('an extended header is too large, or repeated')
      const content = await read(blob, 0, size)
      next = header.type === 'L' ? { ...next, path: textOf(content) } : parseRecords(content)
      if (header.type === 'g' && Object.keys(next).length) throw refusal('it gives all files the same name or size')
      continue
    }
    next = {}
    const name = cleanPath(path)
    if (header.type === '5' && size === 0) continue // a directory
    if (header.type !== '0' || path.endsWith('/')) throw refusal(`${quoted(path)} is a link, or no plain file`)
    if (members.has(name)) throw refusal(`it has ${quoted(name)} twice`)
    members.set(name, blob)
  }
  throw refusal(`it has more than ${MEMBERS_MAX} files`)
}

// checkEnd demands two empty blocks, and nothing after them that could hide more files.
async function checkEnd(archive: Blob, end: number) {
  if (archive.size < end + 2 * BLOCK) throw refusal(TRUNCATED)
  for (let at = end; at < archive.size; at += PIECE) {
    const piece = await read(archive, at, PIECE)
    if (piece.some(Boolean)) throw refusal('it has data after its end')
  }
}

function cleanPath(path: string): string {
  const parts = path.split('/')
  if (path.startsWith('/') || parts.includes('..') || /[\\\0]/.test(path))
    throw refusal(`the path ${quoted(path)} leads outside it`)
  return parts.filter(part => part !== '' && part !== '.').join('/')
}

function parseHeader(block: Uint8Array) {
  const field = (from: number, length: number) => block.subarray(from, from + length)
  const sum = block.reduce((total, byte, i) => total + (i >= 148 && i < 156 ? 0x20 : byte), 0)
  if (sum !== numberOf(field(148, 8))) throw refusal('a header is damaged')
  const prefix = textOf(field(257, 6)) === 'ustar' ? textOf(field(345, 155)) : '' // GNU's format has none
  const name = textOf(field(0, 100))
  return {
    path: prefix ? `${prefix}/${name}` : name,
    size: numberOf(field(124, 12)),
    type: textOf(field(156, 1)) || '0',
  }
}

// numberOf reads octal digits, or the bytes with which GNU tar writes 8 GiB and more.
function numberOf(field: Uint8Array): number {
  if (field[0] === 0x80) return field.subarray(1).reduce((n, byte) => n * 256 + byte, 0)
  const digits = textOf(field).trim()
  if (!/^[0-7]+$/.test(digits)) throw refusal('a header is damaged')
  return parseInt(digits, 8)
}

// Extended is what an extended header says about the next file.
interface Extended {
  path?: string
  size?: number
}

// parseRecords reads records of the form "LENGTH KEY=VALUE\n". Values may be binary, as macOS's attributes are.
function parseRecords(content: Uint8Array): Extended {
  const found: Extended = {}
  for (let at = 0; at < content.length;) {
    const length = Number(/^\d+(?= )/.exec(textOf(content.subarray(at, at + 12)))?.[0])
    const record = /^\d+ ([^=]+)=(.*)\n$/s.exec(new TextDecoder().decode(content.subarray(at, at + length)))
    if (!record || at + length > content.length) throw refusal('an extended header is damaged')
    const [, key = '', value = ''] = record
    if (key.startsWith('GNU.sparse.')) throw refusal('it has a file with holes, which is no plain file')
    if (key === 'size' && !/^\d{1,15}$/.test(value)) throw refusal('an extended header is damaged')
    if (key === 'size') found.size = Number(value)
    if (key === 'path' && value) found.path = value
    at += length
  }
  return found
}
