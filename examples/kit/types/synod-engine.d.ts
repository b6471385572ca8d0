// What the engine has beyond the lib "ESNext" of TypeScript 7.1.

interface ArrayBuffer {
  readonly immutable: boolean;
  sliceToImmutable(begin?: number, end?: number): ArrayBuffer;
  transferToImmutable(length?: number): ArrayBuffer;
}

interface IteratorObject<T, TReturn, TNext> {
  windows(size: number): IteratorObject<T[], undefined, unknown>;
}

/** The callback runs before the transaction ends. */
declare function setImmediate<Values extends unknown[]>(callback: (...values: Values) => void, ...values: Values): object;
declare function clearImmediate(handle: object): void;
