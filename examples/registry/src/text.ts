// The engine has no TextEncoder and no TextDecoder, and cborg needs both when it loads. Import this file first.
import { ccf } from '@microsoft/ccf-app/global'
import { TextEncoder } from '@microsoft/ccf-app/textcodec'

/** Decodes UTF-8, and throws if the bytes are anything else. */
export function readUtf8(bytes: Uint8Array): string {
  const text = ccf.bufToStr(bytes.slice().buffer)
  const again = new Uint8Array(ccf.strToBuf(text))
  // With the flag u, the range matches only halves of surrogate pairs, which UTF-8 forbids.
  if (again.length !== bytes.length || again.some((byte, i) => byte !== bytes[i]) || /[\ud800-\udfff]/u.test(text)) {
    throw new TypeError('invalid UTF-8')
  }
  return text
}

Object.assign(globalThis, {
  TextEncoder,
  TextDecoder: class {
    decode = readUtf8
  },
})
