// What unit tests use. It is evaluated before the test file, in the same
// module, and keeps the tests that the file declares.
import { expect, pendingAssertions } from "synod:expect";

export { expect };

// A group is the file or a describe. Its members are tests and groups.
const newGroup = (name) => ({ name, members: [], before: [], after: [] });
const file = newGroup();
let declaring = file; // undefined once all tests are collected

function currentGroup() {
  if (!declaring) throw new Error("a test or hook cannot be declared inside another: move it into a describe");
  return declaring;
}

export function describe(name, body) {
  const outer = currentGroup();
  const group = newGroup(name);
  outer.members.push(group);
  // After an await, an async body would declare its tests in another group. So collect runs it.
  if (body[Symbol.toStringTag] === "AsyncFunction") {
    group.declare = body;
    return;
  }
  declaring = group;
  body();
  declaring = outer;
}
export const test = (name, body) => void currentGroup().members.push({ name, body });
export const it = test;
export const beforeEach = (f) => void currentGroup().before.push(f);
export const afterEach = (f) => void currentGroup().after.push(f);

// collect returns the tests in the last of some nested groups, each with its full name and its groups.
async function collect(groups) {
  const group = groups.at(-1);
  declaring = group;
  await group.declare?.();
  declaring = undefined;
  const tests = [];
  for (const member of group.members) {
    const path = [...groups, member];
    if (member.members) tests.push(...(await collect(path)));
    else tests.push({ name: path.slice(1).map((part) => part.name).join(" > "), body: member.body, groups });
  }
  return tests;
}

const call = globalThis.callApplication;
delete globalThis.callApplication;

function bytesOf(body) {
  if (body === undefined) return undefined;
  if (body instanceof ArrayBuffer) return [...new Uint8Array(body)];
  if (ArrayBuffer.isView(body)) return [...new Uint8Array(body.buffer, body.byteOffset, body.byteLength)];
  return [...new Uint8Array(ccf.strToBuf(typeof body === "string" ? body : JSON.stringify(body)))];
}

function request(method, path, options = {}) {
  const { body, headers = {}, caller } = options;
  const sent = { ...headers };
  if (body !== undefined && !Object.keys(sent).some((k) => k.toLowerCase() === "content-type")) {
    sent["content-type"] = typeof body === "string" ? "text/plain" : "application/json";
  }
  const response = JSON.parse(call(JSON.stringify({ method, path, headers: sent, body: bytesOf(body), caller })));
  const bytes = new Uint8Array(response.body).buffer;
  return {
    status: response.status,
    headers: response.headers,
    bytes,
    text: () => ccf.bufToStr(bytes),
    json: () => JSON.parse(ccf.bufToStr(bytes)),
  };
}

export const app = { call: request };
for (const method of ["get", "post", "put", "patch", "delete", "head", "options"]) {
  app[method] = (path, options) => request(method.toUpperCase(), path, options);
}

Object.assign(globalThis, { describe, test, it, beforeEach, afterEach, expect, app });

// finish runs a test or a hook to its end.
async function finish(body) {
  if (/Generator/.test(body?.[Symbol.toStringTag])) throw new TypeError("the body of a generator would not run: use an async function");
  await body();
  await pendingAssertions();
}

// The two that the runner calls. The engine fails a call that never settles, or leaves a rejection unhandled.
export const __list = async () => (await collect([file])).map((t) => t.name);
export async function __run(i) {
  const { body, groups } = (await collect([file]))[i];
  const failures = [];
  try {
    for (const hook of groups.flatMap((group) => group.before)) await finish(hook);
    await finish(body);
  } catch (e) {
    failures.push(e);
  }
  for (const hook of groups.toReversed().flatMap((group) => group.after)) {
    await finish(hook).catch((e) => failures.push(e));
  }
  if (failures.length > 0) throw failures[0];
}
