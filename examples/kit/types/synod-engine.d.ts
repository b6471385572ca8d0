// What the engine has beyond the lib "ESNext" of TypeScript 5.9.

interface Uint8Array {
  toBase64(options?: { alphabet?: "base64" | "base64url"; omitPadding?: boolean }): string;
  toHex(): string;
  setFromBase64(text: string, options?: FromBase64Options): { read: number; written: number };
  setFromHex(text: string): { read: number; written: number };
}

interface Uint8ArrayConstructor {
  fromBase64(text: string, options?: FromBase64Options): Uint8Array<ArrayBuffer>;
  fromHex(text: string): Uint8Array<ArrayBuffer>;
}

interface FromBase64Options {
  alphabet?: "base64" | "base64url";
  lastChunkHandling?: "loose" | "strict" | "stop-before-partial";
}

interface ArrayBuffer {
  readonly immutable: boolean;
  sliceToImmutable(begin?: number, end?: number): ArrayBuffer;
  transferToImmutable(length?: number): ArrayBuffer;
}

interface Map<K, V> {
  getOrInsert(key: K, value: V): V;
  getOrInsertComputed(key: K, compute: (key: K) => V): V;
}

interface WeakMap<K extends WeakKey, V> {
  getOrInsert(key: K, value: V): V;
  getOrInsertComputed(key: K, compute: (key: K) => V): V;
}

interface IteratorObject<T, TReturn, TNext> {
  chunks(size: number): IteratorObject<T[], undefined, unknown>;
  windows(size: number): IteratorObject<T[], undefined, unknown>;
  includes(value: T, skip?: number): boolean;
  join(separator?: string): string;
}

interface IteratorConstructor {
  concat<T>(...sources: Iterable<T>[]): IteratorObject<T, undefined, unknown>;
  zip<T>(sources: Iterable<Iterable<T>>, options?: ZipOptions): IteratorObject<T[], undefined, unknown>;
  zipKeyed<T>(sources: Record<string, Iterable<T>>, options?: ZipOptions): IteratorObject<Record<string, T>, undefined, unknown>;
}

interface ZipOptions {
  mode?: "shortest" | "longest" | "strict";
  padding?: object;
}

interface Math {
  sumPrecise(numbers: Iterable<number>): number;
}

interface RegExpConstructor {
  escape(text: string): string;
}

interface JSON {
  rawJSON(text: string): { readonly rawJSON: string };
  isRawJSON(value: unknown): value is { readonly rawJSON: string };
}

/** The callback runs before the transaction ends. */
declare function setImmediate<Values extends unknown[]>(callback: (...values: Values) => void, ...values: Values): object;
declare function clearImmediate(handle: object): void;
