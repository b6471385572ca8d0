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

// ask sends a message to service.go.
function ask(message) {
  const { result, error } = JSON.parse(call(JSON.stringify(message)));
  if (error) throw new Error(error);
  return result;
}

function bytesOf(body) {
  if (body === undefined) return undefined;
  if (body instanceof ArrayBuffer) return [...new Uint8Array(body)];
  if (ArrayBuffer.isView(body)) return [...new Uint8Array(body.buffer, body.byteOffset, body.byteLength)];
  return [...new Uint8Array(ccf.strToBuf(typeof body === "string" ? body : JSON.stringify(body)))];
}

function encodeRequest(method, path, options = {}) {
  const { body, headers = {}, caller } = options;
  const sent = { ...headers };
  if (body !== undefined && !Object.keys(sent).some((k) => k.toLowerCase() === "content-type")) {
    sent["content-type"] = typeof body === "string" ? "text/plain" : "application/json";
  }
  return { method, path, headers: sent, body: bytesOf(body), caller };
}

function decodeResponse(response) {
  const bytes = new Uint8Array(response.body).buffer;
  return {
    status: response.status,
    headers: response.headers,
    bytes,
    text: () => ccf.bufToStr(bytes),
    json: () => JSON.parse(ccf.bufToStr(bytes)),
  };
}

const send = (method, path, options) => ask({ request: encodeRequest(method, path, options) });
const request = (method, path, options) => decodeResponse(send(method, path, options));

function follow(path, options) {
  const { status, follower } = ask({ follow: encodeRequest("GET", path, options) });
  return { status, events: () => ask({ events: follower }).map((data) => JSON.parse(data)) };
}

const units = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const durationPart = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/g;

function millisecondsOf(duration) {
  if (Number.isFinite(duration) && duration >= 0) return duration;
  if (typeof duration !== "string" || duration === "" || duration.replace(durationPart, "") !== "") {
    throw new TypeError(`app.clock.advance: "${duration}" is no duration: use milliseconds, or a text such as "90s", "1h30m" or "2d"`);
  }
  let sum = 0;
  for (const [, count, unit] of duration.matchAll(durationPart)) sum += count * units[unit];
  return sum;
}

const clock = {
  advance(duration) {
    ask({ clock: { by: Math.round(millisecondsOf(duration)) } });
  },
  set(date) {
    const to = new Date(date ?? NaN).getTime();
    if (Number.isNaN(to)) throw new TypeError(`app.clock.set: "${date}" is no time: use a Date, or a text such as "2030-01-31T12:00:00Z"`);
    ask({ clock: { to } });
  },
};

const jobsPath = "/synod/jobs";
const jobStepsMax = 1000;

function dueJobs() {
  const listed = request("GET", jobsPath);
  if (listed.status === 404) return []; // the application has no jobs
  if (listed.status !== 200) throw new Error(`app.runJobs: the list of jobs has status ${listed.status}: ${listed.text()}`);
  return listed.json().jobs.filter((job) => job.due);
}

function runJobStep({ name, phase }) {
  const response = send("POST", `${jobsPath}/${name}`);
  if (response.status === 200) return;
  const advice = phase === "failed" ? ". It has changed no row, and the table's failures() lists the rows that fail" : "";
  throw new Error(`the job ${name} has failed: ${response.cause || decodeResponse(response).text()}${advice}`);
}

function runJobs() {
  clock.advance(0); // while time passes, a frequent job would always be due again
  const reached = new Set();
  for (let steps = 0; ; steps++) {
    const due = dueJobs();
    if (due.length === 0) return;
    // A large table needs many steps, so the count begins again whenever its job comes further.
    for (const { name, phase, percent } of due) {
      const progress = `${name} ${phase} ${percent}`;
      if (phase !== undefined && !reached.has(progress)) steps = 0;
      reached.add(progress);
    }
    if (steps === jobStepsMax) throw new Error(`the job ${due[0].name} is still due after ${jobStepsMax} steps: does it always return more?`);
    for (const job of due) runJobStep(job);
  }
}

export const app = { call: request, follow, clock, runJobs };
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
