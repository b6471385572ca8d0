// UTF-8 for bodies. The engine converts much faster than TextDecoder, but agrees with it only on well-formed input.
import '../text'

const withoutMark = (text: string): string => (text[0] === '\ufeff' ? text.slice(1) : text)

// decode returns what TextDecoder returns for a buffer, or for the encoding of well-formed text.
export function decode(data: ArrayBuffer | string): string {
  if (typeof data === 'string') return withoutMark(data)
  const text = ccf.bufToStr(data)
  return wasWellFormed(data, text) ? withoutMark(text) : new TextDecoder().decode(data)
}

// The engine replaces invalid bytes, but accepts encoded surrogates. A pair of them has six bytes in place of four.
function wasWellFormed(data: ArrayBuffer, text: string): boolean {
  if (text.includes('\ufffd')) return false
  if (text.length === data.byteLength) return true
  return text.isWellFormed() && ccf.strToBuf(text).byteLength === data.byteLength
}
