// Bytes, and their forms as text.
import { sha256 as hash } from '@noble/hashes/sha2.js'
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'

export type Bytes = Uint8Array<ArrayBuffer>

/** The content of a file: its text, or its bytes as they were saved. */
export type Content = string | Uint8Array

export const utf8 = (text: string) => new TextEncoder().encode(text) as Bytes
export const bytesOf = (content: Content): Bytes =>
  typeof content === 'string' ? utf8(content) : new Uint8Array(content)
export function concat(parts: Uint8Array[]): Bytes {
  const all = new Uint8Array(parts.reduce((size, part) => size + part.length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

export const sha256 = (...parts: Uint8Array[]) => hash(concat(parts)) as Bytes
export const hex = (bytes: Uint8Array): string => bytesToHex(bytes)
export const equal = (a: Uint8Array, b: Uint8Array) => a.length === b.length && a.every((byte, i) => byte === b[i])

export function base64(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode(...bytes.subarray(at, at + 8192))
  return btoa(text)
}

/** Accepts only the text that `base64` writes. */
export function unbase64(text: unknown): Bytes {
  const binary = typeof text === 'string' && /^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.length % 4 === 0 && atob(text)
  if (binary === false || btoa(binary) !== text) throw new Error('not base64')
  const bytes = new Uint8Array(binary.length)
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i)
  return bytes
}

export function hexDigestOf(text: unknown): string {
  if (typeof text !== 'string' || !/^[0-9a-f]{64}$/.test(text)) throw new Error('not 64 lower-case hex characters')
  return text
}

export const digestOf = (text: unknown): Bytes => hexToBytes(hexDigestOf(text)) as Bytes

/** Decodes a text file as editors and PowerShell save it: UTF-8, or UTF-16 with a byte-order mark. */
export function textOf(content: Content): string {
  if (typeof content === 'string') return content.replace(/^\ufeff+/, '')
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[hex(content.subarray(0, 2))] ?? 'utf-8'
  let text: string
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(content)
  } catch {
    throw new Error('the text is neither UTF-8 nor UTF-16: save it as UTF-8')
  }
  // Only the start counts, because a PEM file from a program in C can end with a NUL.
  if (text.slice(0, 2).includes('\0')) {
    throw new Error('the text is binary, UTF-32, or UTF-16 without a byte-order mark: save it as UTF-8')
  }
  return textOf(text)
}

export const encodePEM = (type: string, bytes: Uint8Array): string =>
  `-----BEGIN ${type}-----\n${base64(bytes).replace(/.{1,64}/g, '$&\n')}-----END ${type}-----\n`

/** Returns the first block of this type. */
export function decodePEM(type: string, content: Content): Bytes | undefined {
  const block = new RegExp(`-----BEGIN ${type}-----([A-Za-z0-9+/=\\s]*)-----END ${type}-----`).exec(textOf(content))
  return block ? unbase64(block[1].replace(/\s/g, '')) : undefined
}

export const randomHex = (size: number) => hex(crypto.getRandomValues(new Uint8Array(size)))
