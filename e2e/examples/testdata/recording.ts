// What a release's template stored, and how it then responded. Bytes are texts with one character for each.

export interface Call extends TestRequest {
  method: string
  path: string
  /** Instead of body. */
  bytes?: string
}

export interface Exchange {
  call: Call
  status: number
  text: string
}

interface Row {
  seqno: number
  map: string
  key: string
  value: string
}

export interface Recording {
  time: number
  /** In the order of their last writes. */
  rows: Row[]
  /** Requests that write nothing. */
  reads: Exchange[]
  /** Writes, and the same reads again. */
  later: Exchange[]
  /** The rows that number other rows, after these writes. */
  counters: Row[]
}

export const textOf = (bytes: ArrayBuffer | Uint8Array) => String.fromCharCode(...new Uint8Array(bytes))
export const bytesOf = (text: string) => Uint8Array.from(text, letter => letter.charCodeAt(0)).buffer

export function exchange(call: Call): Exchange {
  const body = call.bytes === undefined ? call.body : bytesOf(call.bytes)
  const response = app.call(call.method, call.path, { ...call, body })
  return { call, status: response.status, text: response.text() }
}

function rowsOf(maps: string[]): Row[] {
  const rows: Row[] = []
  for (const map of maps) {
    expect(ccf.kv[map].size, map).toBeGreaterThan(0)
    ccf.kv[map].forEach((value, key) => {
      rows.push({ seqno: ccf.kv[map].getVersionOfPreviousWrite(key)!, map, key: textOf(key), value: textOf(value) })
    })
  }
  return rows.sort((a, b) => a.seqno - b.seqno)
}

/** Prints the Recording of the present store. */
export function record(maps: string[], reads: Call[], writes: Call[]): void {
  print('{')
  printList('rows', rowsOf(maps))
  printList('reads', reads.map(exchange))
  printList('later', [...writes, ...reads].map(exchange))
  printList('counters', rowsOf(maps.filter(map => /^[^#]*\.(lengths|subjects|size)$/.test(map))))
  print(`"time": ${Date.now()}}`)
}

function printList(name: string, items: unknown[]): void {
  print(`"${name}": [`)
  for (const [at, item] of items.entries()) print(JSON.stringify(item) + (at < items.length - 1 ? ',' : ''))
  print('],')
}

/** The log would change control characters. */
function print(json: string): void {
  const ascii = json.replace(/[^ -~]/g, letter => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`)
  console.log(`RECORD ${ascii}`)
}
