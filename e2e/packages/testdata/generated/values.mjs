export const encodeBase64 = {
  count: 100,
  input: (r) => [r.text(6, "abc\0ÿé \n€")],
  run: (text) => btoa(text),
};

export const decodeBase64 = {
  count: 300,
  input: (r) => [r.text(8, "AAQQz9+/ \n\f") + r.pick(["", "", "", "=", "==", "-", "é"])],
  run: (text) => atob(text),
};

class Invoice {
  amount = 1;
}

// docs/reference/javascript.md has the two kinds of objects that are cloned otherwise than in Node.js.
const makers = {
  number: () => -0,
  bigint: () => Object(5n),
  text: () => new String("a"),
  date: () => new Date(5),
  pattern: () => Object.assign(/a/dgsy, { lastIndex: 1 }),
  bytes: () => new Int16Array([1, 2, 3]).subarray(1),
  instance: () => new Invoice(),
  proto: () => JSON.parse('{"__proto__": {"a": 1}}'),
  getter: (inner) => ({ get a() { return inner; } }),
  array: (inner) => Object.assign([, inner, ,], { extra: 1 }),
  map: (inner) => new Map([[inner, inner]]),
  set: (inner) => new Set([inner]),
  error: () => Object.assign(new TypeError("a", { cause: 1 }), { code: 1 }),
  ownError: () => Object.assign(new Error("a"), { name: "Conflict" }),
  symbol: () => Symbol(),
  promise: () => Promise.resolve(),
  weak: () => new WeakMap(),
};

function describe(value) {
  if (Object(value) !== value) return value;
  const items = value instanceof Map || value instanceof Set ? [...value] : [];
  const names = Object.getOwnPropertyNames(value).filter((name) => name !== "stack").sort();
  const text = value instanceof Date ? +value : Array.isArray(value) || String(value);
  return [value.constructor.name, text, items.map(describe), names.map((name) => [name, describe(value[name])])];
}

export const clones = {
  count: 150,
  input: (r) => [r.pick(Object.keys(makers)), ...r.list(2, () => r.pick(["getter", "array", "map", "set"]))],
  run: (...kinds) => describe(structuredClone(kinds.reduce((inner, kind) => makers[kind](inner), undefined))),
};
