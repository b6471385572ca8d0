// Request, Response, Headers, URL, URLSearchParams, TextEncoder and TextDecoder.
const letters = [..."ab1 +&=%?#/\\\"'\n\0äÿ€😀\ufffd", "\ud800", "\udc00", "%41", "%ff", "%C3%A4"];
const sequences = [[97], [0], [0xc3, 0xa4], [0xe2, 0x82, 0xac], [0xf0, 0x9f, 0x98, 0x80], [0xef, 0xbf, 0xbd]];
const invalid = [
  [0x80], [0xc3], [0xff], [0xc0, 0x80], [0xe0, 0x80, 0x80], [0xe2, 0x82], [0xf0, 0x9f, 0x98], [0xf4, 0x90, 0x80, 0x80],
  [0xed, 0xa0, 0xbd], [0xed, 0xb8, 0x80], [0xed, 0xa0, 0xbd, 0xed, 0xb8, 0x80], [0xf8, 0x88, 0x80, 0x80, 0x80],
];

function bytes(r) {
  const mark = r.chance(0.3) ? [0xef, 0xbb, 0xbf] : [];
  return [mark, ...r.list(4, () => r.pick(r.chance(0.7) ? sequences : invalid))].flat();
}

// steps returns the result of each step, or the name of its exception.
async function steps(list, take) {
  const results = [];
  for (const step of list) {
    try {
      results.push(await take(step));
    } catch (e) {
      results.push(e.name);
    }
  }
  return results;
}

export const textOfBytes = {
  count: 300,
  input: (r) => [bytes(r)],
  run: (list) => new Response(Uint8Array.from(list)).text(),
};

export const encoding = {
  count: 100,
  input: (r) => [r.pick(["", "\ufeff"]) + r.text(5, letters), r.int(0, 8)],
  async run(text, room) {
    const encoder = new TextEncoder();
    const { read, written } = encoder.encodeInto(text, new Uint8Array(room));
    const body = new Uint8Array(await new Response(text).arrayBuffer());
    return [[...encoder.encode(text)], read, written, [...body], await new Response(text).text()];
  },
};

export const decoding = {
  count: 200,
  input: (r) => [r.pick(["utf-8", " UTF8", "utf-16le", "utf-16be", "koi8-r", "none"]), r.options(0.3, { fatal: [true], ignoreBOM: [true] }), bytes(r), r.int(0, 6)],
  run(label, options, list, cut) {
    const decoder = new TextDecoder(label, options);
    const all = Uint8Array.from(list);
    return [decoder.encoding, decoder.decode(all.subarray(0, cut), { stream: true }) + decoder.decode(all.subarray(cut))];
  },
};

const name = (r) => r.pick(["a", "A", "b", "10", 9, "Cookie", "cookie", "Set-Cookie", "set-cookie", "Content-Type", "constructor", "a b"]);
const value = (r) => (r.chance(0.1) ? r.pick([null, 1, ["a", "b"]]) : r.text(3, "aaab,;ä \t\n\xa0\f"));

export const headers = {
  count: 200,
  input(r) {
    const pairs = r.list(3, () => [name(r), value(r)]);
    const calls = r.list(6, () => [r.pick(["append", "append", "set", "delete", "get", "has"]), r.chance(0.1) ? "__proto__" : name(r), value(r)]);
    return [r.chance(0.5) ? pairs : Object.fromEntries(pairs), calls];
  },
  async run(init, calls) {
    const first = new Headers(init);
    const copy = new Headers(first);
    const results = await steps(calls, ([method, ...values]) => copy[method](...values));
    return [results, [...first], [...copy], copy.getSetCookie()];
  },
};

const sources = {
  none: () => null,
  text: () => '\ufeff"ä"',
  empty: () => "",
  number: () => 0,
  view: () => Uint8Array.of(48, 49, 50).subarray(1),
  blob: () => new Blob(["1"], { type: "a/b" }),
  params: () => new URLSearchParams({ a: "ä" }),
  stream: () => new Blob(["2"]).stream(),
  body: () => new Response("3").body,
};

const uses = {
  text: (m) => m.text(),
  json: (m) => m.json(),
  clone: (m) => m.clone().text(),
  copy: (m) => new Response(m.body).text(),
  look: (m) => [m.body instanceof ReadableStream, m.body === m.body, m.body?.locked],
  cancel: (m) => void m.body.cancel().catch(() => {}),
  lock: (m) => void m.body.getReader(),
  async read(m) {
    const reader = m.body.getReader();
    const { value } = await reader.read();
    reader.releaseLock();
    return [...(value ?? [])];
  },
};

export const bodies = {
  count: 200,
  input: (r) => [r.pick(Object.keys(sources)), r.list(4, () => r.pick(Object.keys(uses)))],
  run(source, names) {
    const response = new Response(sources[source]());
    return steps(names, async (use) => [await uses[use](response), response.bodyUsed]);
  },
};

// No value is only a space: Node.js keeps such a parameter, and the standard drops it.
export const blobTypes = {
  count: 150,
  input: (r) => [r.pick(["Text/Plain", "a/b", "a"]) + r.text(4, ["; charset=UTF-8", ';a="b c"', ';A="b"', ";c=;", ";d", ", a/b", ", */*", " ", ';e="x,\\";"'])],
  run: async (type) => (await new Response("", { headers: { "content-type": type } }).blob()).type,
};

const someHeaders = [{ "Content-Type": " x/y" }, { "Content-Type": "" }, { "Content-Type": "x/y", a: "1" }, [["a", "1"]]];

export const responses = {
  count: 150,
  input: (r) => [
    r.pick([...Object.keys(sources), "json", "error"]),
    r.options(0.5, { status: [199, 200, "201", 204, 299.9, 304, 599, 600, "a"], statusText: ["Fine", 1, null], headers: someHeaders }),
  ],
  async run(source, init) {
    const made = sources[source] ? new Response(sources[source](), init) : Response[source](["\ud800"], init);
    const r = made.clone();
    return [r.status, r.statusText, r.ok, r.type, r.url, r.redirected, [...r.headers], await r.text()];
  },
};

const requestOptions = {
  method: ["post", "POST", "PUT", "PATCH", "head", "query", "a b"], headers: someHeaders, body: ["", "ä", null],
  cache: ["no-store"], credentials: ["omit"], mode: ["same-origin"], redirect: ["manual"], referrerPolicy: ["origin"], keepalive: [true],
};

export const requests = {
  count: 100,
  input: (r) => [r.pick(["https://A.example:443/./ä?b#c", "http://a.example", "/a"]), r.options(0.5, requestOptions), r.options(0.2, requestOptions)],
  async run(url, first, second) {
    const r = new Request(new Request(url, first), second).clone();
    const members = ["url", "method", "cache", "credentials", "mode", "redirect", "referrer", "referrerPolicy", "integrity", "keepalive", "destination"];
    return [members.map((member) => r[member]), r.signal.aborted, [...r.headers], await r.text()];
  },
};

const parts = ["href", "origin", "protocol", "username", "host", "port", "pathname", "search", "hash"];
const starts = ["https://a.example", "HTTP://u:p@Faß.example:80", "http://0x7f.1", "ws://[2001:DB8:0:0::1]:1", "x://h", "//b", "", ".."];

export const urls = {
  count: 150,
  input: (r) => [`${r.pick(starts)}/${r.text(5, [...letters, "/", "/..", "/%2e"])}`, r.options(0.15, { port: ["443", "8a", ""], pathname: ["ä/../b?"], search: ["a b#"], hostname: ["B.example"] })],
  run(text, changes) {
    const url = Object.assign(new URL(text, "https://base.example/a/b?c"), changes);
    return parts.map((part) => url[part]);
  },
};

export const searchParams = {
  count: 150,
  input: (r) => [r.text(8, [..."?aab+&&==%", "%41", "%ff", "%C3%A4"]), r.list(3, () => [r.pick(["append", "set", "delete", "getAll", "has", "sort"]), r.pick("abä"), r.text(2, letters)])],
  async run(query, calls) {
    const params = new URLSearchParams(query);
    const results = await steps(calls, ([method, ...values]) => params[method](...values));
    return [results, [...params], params.size, String(params)];
  },
};
