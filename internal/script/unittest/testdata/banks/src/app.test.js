const add = (invoice) => ccf.kv.invoices.set(ccf.strToBuf("k"), ccf.jsonCompatibleToBuf(invoice));
const bank = (name) => ({ user: { id: name, data: { bank: name } } });

test("the clock moves for the test and the application, but not for time limits", () => {
  const later = Date.now() + 49.5 * 3_600_000 + 5;
  app.clock.advance("49h30m");
  app.clock.advance(5);
  expect(Date.now()).toBe(later);
  expect(app.get("/now").json()).toEqual([later, later, later]);
  app.clock.set(new Date(1000));
  expect(app.get("/now").json()).toEqual([1000, 1000, 1000]);
});

test("the next test has the machine's time again", () => {
  expect(app.get("/now").json()[2]).toBeGreaterThan(Date.UTC(2020));
});

test("the clock refuses what it cannot show", () => {
  for (const wrong of ["", "5", "1 week", "-1h", -1, NaN, undefined]) expect(() => app.clock.advance(wrong)).toThrow("no duration");
  for (const wrong of ["soon", null, undefined]) expect(() => app.clock.set(wrong)).toThrow("no time");
  for (const wrong of [-1, "2300-01-01"]) expect(() => app.clock.set(wrong)).toThrow("1970 to 2261");
});

test("an application without jobs has none to run", () => app.runJobs());

test("a bank gets only its own invoices", () => {
  const north = app.follow("/events", { caller: bank("north") });
  const south = app.follow("/events", { caller: bank("south") });
  add({ bank: "north", number: 1 });
  expect(north.events()).toEqual([[{ bank: "north", number: 1 }]]);
  expect(south.events()).toEqual([]);
});

test("a feed begins where it is asked to, and gives each event once", () => {
  add({ bank: "north" });
  expect(app.follow("/events", { caller: bank("north") }).events()).toEqual([]);
  const all = app.follow("/events?since=start", { caller: bank("north") });
  add({ bank: "north" });
  expect(all.events()).toHaveLength(2);
  expect(all.events()).toEqual([]);
});

test("a refused feed does not look like an empty one", () => {
  expect(app.follow("/events").status).toBe(401);
  expect(app.follow("/events", { caller: bank("") }).events).toThrow("403");
  expect(app.follow("/now").events).toThrow("no feed");
});

test("the function gets the writes of its maps, the present tables, and new globals", () => {
  const [sizes, id, roles, nothing, ...counts] = ["sizes", "id", "roles", "null", "count", "count"].map((name) => app.follow(`/odd?${name}`));
  const key = ccf.strToBuf("k");
  ccf.kv.invoices.set(key, new ArrayBuffer(0));
  ccf.kv.roles.set(key, key);
  expect(id.events()).toEqual([`2.${ccf.kv.invoices.getVersionOfPreviousWrite(key)}`]);
  ccf.kv.invoices.delete(key);
  expect(sizes.events()).toEqual([[["invoices", "k", 0]], [["invoices", "k", "deleted"]]]);
  expect(roles.events()).toEqual([1, 1]);
  expect(nothing.events()).toEqual([]);
  expect(counts.flatMap((feed) => feed.events())).toEqual([1, 1, 1, 1]);
});

const failures = { throw: /SyntaxError.*app\.js:\d+/, write: "read-only", function: "JSON value", bigint: /bigint/i, pending: "never settles", unawaited: "late", memory: "out of memory" };
for (const [name, reason] of Object.entries(failures)) {
  test(`a feed ends: ${name}`, () => {
    const feed = app.follow(`/odd?${name}`);
    add({});
    expect(feed.events).toThrow(reason);
  });
}
