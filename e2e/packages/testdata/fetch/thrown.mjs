// A success after an exception drops the writes, wherever Hono has caught it.
import { Hono } from "hono";
import { composeHandlers } from "hono/handler";
import { HTTPException } from "hono/http-exception";
import { handler } from "synod:fetch";

const fail = () => { throw new Error("half done"); };
const sorry = (_, c) => c.text("sorry");
const pass = (_, next) => next();
const inner = new Hono().get("/x/y", fail).onError(sorry);

const cases = {
  alone: [true, new Hono().get("/x", fail).onError(sorry)],
  later: [true, new Hono().get("/x", async () => fail(await 0)).onError(sorry)],
  composed: [true, new Hono().use(pass).get("/x", fail).onError(sorry)],
  called: [true, new Hono().get("/x", (c) => composeHandlers(pass, fail)(c)).onError(sorry)],
  text: [true, new Hono().use(pass).get("/x", () => { throw "half done"; }).onError(sorry)],
  routed: [true, new Hono().route("/", new Hono().get("/x", fail).onError(sorry))],
  based: [true, new Hono().basePath("/x").get("/", fail).onError(sorry)],
  replaced: [true, new Hono().use(async (c, next) => { await next(); c.res = new Response("fine"); }).get("/x", fail)],
  sound: [false, new Hono().get("/x", (c) => c.text("fine")).onError(sorry)],
  meant: [false, new Hono().get("/x", () => { throw new HTTPException(200); })],
  asked: [false, new Hono().get("/x", () => inner.request("/x/y"))],
  // The status drops the writes, unless the handler has asked to keep them.
  refused: [false, new Hono().get("/x", fail).onError((_, c) => c.text("no", 401))],
};

export default async () => {
  const faults = [];
  const { setApplyWrites } = ccf.rpc;
  for (const [name, [want, app]] of Object.entries(cases)) {
    let dropped = false;
    ccf.rpc.setApplyWrites = (apply) => { dropped = !apply; };
    const { statusCode } = await handler(app)({ method: "GET", hostname: "a", path: "/x", query: "", headers: {} });
    if (dropped !== want || statusCode !== (name === "refused" ? 401 : 200)) faults.push({ name, dropped, statusCode });
  }
  ccf.rpc.setApplyWrites = setApplyWrites;
  return faults;
};
