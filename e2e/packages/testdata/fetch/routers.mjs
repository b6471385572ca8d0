// Routers are built before the snapshot, and route as those that Hono builds in a request.
import { Hono } from "hono";
import { getRouterName } from "hono/dev";
import { Hono as Quick } from "hono/quick";
import { routePath } from "hono/route";
import { RegExpRouter } from "hono/router/reg-exp-router";
import { Hono as Tiny } from "hono/tiny";
import { handler } from "synod:fetch";

let calls = 0;
function say(c) {
  calls++;
  return c.text(routePath(c));
}

const kinds = {
  default: () => new Hono(),
  tiny: () => new Tiny(),
  quick: () => new Quick(),
  chosen: () => new Hono({ router: new RegExpRouter() }),
  trie: () => new Hono().get("/t/:a/x", say).get("/t/y/:b", say),
  basePath: () => new Hono().basePath("/"),
};

// All routes come after handler(), after an await, and from a sub-application.
async function withRoutes(make, count) {
  const app = make();
  const endpoint = handler(app.fetch);
  await null;
  const sub = new Hono();
  for (let i = 0; i < count; i++) sub.get(`/r${i}/:id`, say);
  app.route("/api", sub);
  const get = async (path) => ccf.bufToStr((await endpoint({ method: "GET", path, query: "" })).body);
  return { app, get };
}

const sized = [];
for (const [kind, make] of Object.entries(kinds)) {
  sized.push({ kind, few: await withRoutes(make, 2), many: await withRoutes(make, 60) });
}

// operations counts the calls of built-in functions without which no router is built or searched.
async function operations(work) {
  const places = [[Array.prototype, "push"], [RegExp.prototype, "exec"], [String.prototype, "indexOf"]];
  const originals = places.map(([holder, name]) => holder[name]);
  let count = 0;
  for (const [i, [holder, name]] of places.entries()) {
    holder[name] = function (...values) {
      count++;
      return originals[i].apply(this, values);
    };
  }
  await work();
  for (const [i, [holder, name]] of places.entries()) holder[name] = originals[i];
  return count;
}

let seed = 1;
function pick(choices) {
  seed = (seed * 48271) % 2147483647;
  return choices[seed % choices.length];
}
const pathOf = (parts) => Array.from({ length: pick([1, 2, 3]) }, (_, i) => `/${pick(parts).replace("N", i)}`).join("");
const routeOf = () => [pick(["GET", "POST", "ALL"]), pathOf(["a", "a", "ab", "a.b", ":pN", ":nN{[0-9]+}"]) + pick(["", "", "", "/", "/*", "/:o?"])];
const routerOf = (Class, routes) => routes.reduce((app, [method, path]) => app.on(method, path, say), new Class()).router;

const generated = Array.from({ length: 45 }, (_, i) => {
  const Class = [Hono, Tiny, Quick][i % 3];
  const routes = Array.from({ length: 5 }, routeOf);
  return { Class, routes, early: routerOf(Class, routes) };
});

const broken = new Hono().get("/:a{(}", say);

export default async () => {
  const faults = [];
  const expect = (what, got, want) => got === want || faults.push({ what, got, want });
  expect("calls of handlers before the request", calls, 0);
  expect("name", getRouterName(sized[0].few.app), "SmartRouter + RegExpRouter");
  for (const { kind, few, many } of sized) {
    expect(`${kind}: operations`, await operations(() => many.get("/api/r1/7")), await operations(() => few.get("/api/r1/7")));
    expect(`${kind}: last route`, await many.get("/api/r59/7"), "/api/r59/:id");
    expect(`${kind}: route of another request`, await few.get("/late"), "404 Not Found");
    few.app.get("/late", say);
    expect(`${kind}: route of this request`, await few.get("/late"), "/late");
    expect(`${kind}: older route`, await few.get("/api/r1/7"), "/api/r1/:id");
  }
  for (const { Class, routes, early } of generated) {
    const method = pick(["GET", "POST"]);
    const late = routerOf(Class, routes);
    for (let i = 0; i < 20; i++) {
      const request = [method, pathOf(["a", "a", "ab", "a.b", "1", ""])];
      const found = (router) => JSON.stringify(router.match(...request));
      expect([early.name, routes, request], found(early), found(late));
    }
  }
  expect("a route that is wrong", await Promise.resolve("/a").then(broken.request).catch((e) => e.name), "SyntaxError");
  return faults;
};
