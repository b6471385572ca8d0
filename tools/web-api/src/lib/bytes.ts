export type Bytes = Uint8Array<ArrayBuffer>

// copyOf returns the bytes of a buffer or a view. The caller may change them afterwards.
export function copyOf(source: unknown): Bytes {
  if (ArrayBuffer.isView(source)) return new Uint8Array(source.buffer, source.byteOffset, source.byteLength).slice()
  if (source instanceof ArrayBuffer) return new Uint8Array(source).slice()
  throw new TypeError('expected an ArrayBuffer, a typed array or a DataView')
}

export const isBinary = (value: unknown): boolean => ArrayBuffer.isView(value) || value instanceof ArrayBuffer

export function concat(parts: Uint8Array[]): Bytes {
  const all = new Uint8Array(parts.reduce((n, part) => n + part.length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}
