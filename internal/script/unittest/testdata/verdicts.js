// Each test is named after its verdict and its own source.
const passes = (body) => test(`passes: ${body}`, body);
const fails = (body) => test(`fails: ${body}`, body);
const never = () => new Promise(() => {});
const refuse = async () => { throw new RangeError("refused"); };
const bytes = ccf.strToBuf;

fails(() => expect([undefined, undefined]).toEqual([]));
fails(() => expect(new Error("a")).toEqual(new Error("b")));
fails(() => expect(new URL("https://a.example")).toEqual(new URL("https://b.example")));
fails(() => expect(new URLSearchParams("a=1")).toEqual(new URLSearchParams("a=2")));
fails(() => expect(new Headers({ a: "1" })).toEqual(new Headers({ a: "2" })));
fails(() => expect(new Blob(["a"])).toEqual(new Blob(["b"])));
fails(() => expect(/a/).toEqual(/b/));
fails(() => expect({ value: bytes("a") }).toEqual({ value: bytes("b") }));
fails(() => expect({ value: bytes("a") }).toMatchObject({ value: bytes("b") }));
fails(() => expect([bytes("a")]).toContain(bytes("b")));
fails(() => expect([bytes("a")]).toContainEqual(bytes("b")));
fails(() => expect([new Set([1])]).toContain(new Set([2])));
fails(() => expect([new Map([[1, 1]])]).toContainEqual(new Map([[1, 2]])));
fails(() => expect({ value: bytes("a") }).toEqual(expect.objectContaining({ value: bytes("b") })));
fails(() => expect(5).toThrow());
fails(() => expect(5).toThrow(TypeError));
fails(() => expect(refuse).not.toThrow());
fails(() => expect(undefined).toMatch("undefined"));
fails(() => expect(null).toBeLessThan(1));
fails(() => expect("a").toBeGreaterThan("b"));
fails(() => { throw ""; });
fails(() => test("inner", () => {}));
fails(function* () {});
fails(async () => expect(await 1).toBe(2));
fails(never);
fails(() => void refuse());
fails(() => [1].forEach(async (n) => expect(await n).toBe(2)));
fails(() => expect(refuse()).resolves.toBeDefined());
fails(() => expect(Promise.resolve()).rejects.toThrow());
fails(() => void expect(Promise.resolve(1)).resolves.toBe(2));
fails(() => void expect(never()).resolves.toBe(2));

passes(() => expect(new Set([1, 2])).toEqual(new Set([2, 1])));
passes(() => expect(new URL("https://a.example")).toEqual(new URL("HTTPS://A.example/")));
passes(() => expect({ a: 1, b: "x" }).toMatchObject({ a: expect.any(Number) }));
passes(async () => expect(await 1).toBe(1));
passes(() => expect(Promise.resolve([1])).resolves.not.toContain(2));
passes(() => expect(refuse()).rejects.toThrow(RangeError));
passes(() => expect(refuse()).rejects.toThrow("refused"));
passes(() => void never());

// These passed in 0.3.0.
passes(() => expect({ a: bytes("a"), b: undefined }).toEqual({ a: bytes("a") }));
passes(() => expect(new Set([{ a: 1 }])).toContain({ a: 1 }));
passes(() => expect("a1").toContain(1));
passes(() => expect(404).toMatch(/^4/));
passes(() => expect("b").toBeGreaterThan("a"));
passes(() => expect(new Date(1)).not.toBeLessThan(new Date(0)));
passes(() => expect(() => { throw "refused"; }).toThrow("fuse"));
passes(() => expect(() => { throw 42; }).toThrow("42"));
passes(() => expect(() => { throw undefined; }).toThrow());

describe("before", () => {
  beforeEach(refuse);
  fails(() => {});
});
describe("after", () => {
  afterEach(refuse);
  fails(() => {});
});
describe("async", async () => {
  const steps = [];
  beforeEach(async () => steps.push(await "before"));
  afterEach(() => expect(steps).toEqual(["before", "test"]));
  await 0;
  passes(async () => steps.push(await "test"));
  fails(() => {});
});
