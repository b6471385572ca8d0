// Bodies and headers arrive whole, with and without the shortcuts of Request and Response.
import { Hono } from "hono";
import { handler } from "synod:fetch";

class Shouting extends Response {
  async arrayBuffer() {
    return ccf.strToBuf((await this.text()).toUpperCase());
  }
}

const app = new Hono()
  .use(async (c, next) => {
    await next();
    c.header("x-late", "yes");
  })
  .post("/", async (c) => c.text((await c.req.json()).a));

const cases = {
  "byte-order mark": [app, '\ufeff{"a":"ä"}', "ä"],
  "lone surrogate": [() => new Response("\ud800"), "", "\ufffd"],
  echo: [(r) => new Response(r.body), "\ufeffä", "\ufeffä"],
  stream: [(r) => new Response(r.body.pipeThrough(new TransformStream())), "ä", "ä"],
  clone: [async (r) => new Response((await r.clone().text()) + r.clone().headers.get("A") + (await r.text())), "ä", "ä1ä"],
  spread: [(r) => new Response({ ...r }.headers.get("a")), "", "1"],
  subclass: [() => new Shouting("ä"), "", "Ä"],
  foreign: [() => ({ status: 200, headers: new Map(), arrayBuffer: async () => ccf.strToBuf("ä") }), "", "ä"],
};

const textOf = (body) => (body instanceof ArrayBuffer ? ccf.bufToStr(body) : `a body of the type ${typeof body}`);

function post(application, text, changes) {
  const body = { arrayBuffer: () => ccf.strToBuf(text) };
  return handler(application)({ method: "POST", path: "/", query: "", headers: { a: "1" }, body, ...changes });
}

// A function around the endpoint may change the request and the result, as in 0.3.0.
async function wrapperFaults() {
  const faults = [];
  const describe = (r) => new Response(JSON.stringify([r.method, r.headers.get("a")]));
  for (const [changes, want] of [
    [{ method: "put" }, '["PUT","1"]'],
    [{ headers: { a: 2 } }, '["POST","2"]'],
    [{ headers: { a: "1", A: "2" } }, '["POST","1, 2"]'],
    [{ headers: new Headers({ a: "2" }) }, '["POST","2"]'],
    [{ headers: undefined }, '["POST",null]'],
  ]) {
    const got = await post(describe, "", changes).then(({ body }) => new Response(body).text(), String);
    if (got !== want) faults.push({ changes, got, want });
  }
  const kept = new Response(ccf.strToBuf("a"));
  const { body } = await post(() => kept.clone(), "");
  new Uint8Array(body).fill(0);
  if ((await kept.text()) !== "a") faults.push("the result shares its bytes with another response");
  return faults;
}

export default async () => {
  const faults = await wrapperFaults();
  for (const [name, [application, sent, want]] of Object.entries(cases)) {
    const got = textOf((await post(application, sent)).body);
    if (got !== want) faults.push({ name, got, want });
  }
  // A usual request needs none of these, even if middleware copies the response.
  for (const name of ["ReadableStream", "TextDecoder", "TextEncoder", "AbortController"]) globalThis[name] = undefined;
  const { statusCode, headers } = await post(app, '{"a":"ä"}', { headers: { "content-type": "application/json" } });
  if (statusCode !== 200 || headers["x-late"] !== "yes") faults.push({ statusCode, headers });
  return faults;
};
