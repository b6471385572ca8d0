// The guard's shortcut accepts the same requests as the parser of URLs, and gives the same URL.
import { handler } from "synod:fetch";

function byParser({ hostname, path, query }) {
  const escaped = (text) => text.replace(/[^\w/%.~!$&'()*+,;=:@-]/gu, encodeURIComponent);
  if (/%(2[de]|3\d|[46][1-9a-f]|[57][\da]|5f|7e)/i.test(path)) return 400;
  const url = URL.parse(`https://${hostname}${path}${query && "?"}${query}`);
  return url && escaped(url.pathname) === escaped(path) ? url.href : 400;
}

let seed = 1;
function pick(choices) {
  seed = (seed * 48271) % 2147483647;
  return choices[seed % choices.length];
}
const some = (counts, choices, between) => Array.from({ length: pick(counts) }, () => pick(choices)).join(between);

function* changes() {
  for (const c of [...String.fromCharCode(...Array(128).keys()), "ä", "\u212a"]) {
    yield* [{ hostname: `a${c}b` }, { path: `/a${c}` }, { query: `a${c}` }];
  }
  for (const port of ["", 0, 1, "01", 80, 443, "0443", 4430, 59999, 65499, 65535, 65536, 65999, 100000]) yield { hostname: `a:${port}` };
  for (let i = 0; i < 100; i++) {
    yield { hostname: some([1, 2, 3], ["a", "a", "b-1", "-", "_", "1", "0x1", "xn--a", "xn--4ca", "ab--c", ""], ".") };
    yield { hostname: some([3, 4, 4, 4, 5], [0, 1, 99, 127, 249, 255, 256, "01"], ".") };
    yield { hostname: `[${some([0, 1, 4, 5], [0, 1, 1, "fd00", "0a"], ":")}::${some([0, 1, 2, 3], [0, 1, 1, "ab", "A"], ":")}]` };
    yield { path: `/${some([1, 2, 3, 5], ["/", "/", ".", "..", "a", "%2e", "%2E", "%61", "%2F", "%", "\\"], "")}` };
  }
}

const endpoint = handler((request) => new Response(request.url));
const plain = { method: "GET", hostname: "a", path: "/", query: "" };

export default async () => {
  const faults = [];
  for (const change of changes()) {
    const request = { ...plain, ...change };
    const { statusCode, body } = await endpoint(request);
    const got = statusCode === 200 ? ccf.bufToStr(body) : statusCode;
    const want = byParser(request);
    if (got !== want) faults.push({ change, got, want });
  }
  // Usual requests need no parser.
  globalThis.URL = undefined;
  for (const hostname of ["localhost:8000", "127.0.0.1:60999", "[::1]:8443", "node-0.example.com"]) {
    await endpoint({ ...plain, hostname, path: "/notes/%C3%A4.txt", query: "q=a%26b&n[]=1" });
  }
  return faults;
};
