import './exception'
import { install } from './lib/install'

const integers = /^\[object (Big)?(Int|Uint)\d+(Clamped)?Array\]$/

// Each call asks the node. A pool would be part of the memory with which every request starts.
function getRandomValues<T extends ArrayBufferView>(array: T): T {
  if (!integers.test(Object.prototype.toString.call(array))) {
    throw new DOMException('getRandomValues needs a typed array of integers', 'TypeMismatchError')
  }
  if (array.byteLength > 65536) {
    throw new DOMException(`getRandomValues fills at most 65536 bytes, not ${array.byteLength}`, 'QuotaExceededError')
  }
  const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
  for (let at = 0; at < bytes.length; at += 32) {
    bytes.set(new Uint8Array(ccf.crypto.generateAesKey(256)).subarray(0, bytes.length - at), at)
  }
  return array
}

// A UUID of version 4 (RFC 9562, section 5.4).
function randomUUID(): string {
  const bytes = getRandomValues(new Uint8Array(16))
  bytes[6] = (bytes[6] & 0x0f) | 0x40
  bytes[8] = (bytes[8] & 0x3f) | 0x80
  const hex = Array.from(bytes, b => b.toString(16).padStart(2, '0')).join('')
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

install({ crypto: { getRandomValues, randomUUID } })
