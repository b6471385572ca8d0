// What synod app test gives to *.test.ts, as globals and from "synod:test".

/** Who calls. Without any of them, nobody in particular. */
interface TestCaller {
  user?: { id: string; data?: unknown };
  member?: { id: string; data?: unknown };
  /** The payload of a token. */
  jwt?: Record<string, unknown>;
}

interface TestRequest {
  /** A string, bytes, or anything else as JSON. */
  body?: unknown;
  headers?: Record<string, string>;
  caller?: TestCaller;
}

interface TestAnswer {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly bytes: ArrayBuffer;
  text(): string;
  json(): any;
}

interface TestFeed {
  readonly status: number;
  /** The data of the events since the last call. It throws if the feed was refused or has ended. */
  events(): any[];
}

/** The time of Date, in the application and in the test. Once moved, it stands still until the test ends. */
interface TestClock {
  /** Takes milliseconds, or a text such as "90s", "1h30m" or "2d". */
  advance(duration: string | number): void;
  set(date: Date | string | number): void;
}

/** Vitest's matchers. After resolves and rejects, they return a promise. */
interface TestMatchers<Result = void> {
  toBe(want: unknown): Result;
  toEqual(want: unknown): Result;
  toStrictEqual(want: unknown): Result;
  toMatchObject(want: object): Result;
  toHaveProperty(path: string | (string | number)[], want?: unknown): Result;
  toContainEqual(want: unknown): Result;
  toBeCloseTo(want: number, digits?: number): Result;
  toBeTypeOf(want: string): Result;
  toBeNaN(): Result;
  toBeTruthy(): Result;
  toBeFalsy(): Result;
  toBeNull(): Result;
  toBeUndefined(): Result;
  toBeDefined(): Result;
  toBeGreaterThan(want: number | bigint): Result;
  toBeGreaterThanOrEqual(want: number | bigint): Result;
  toBeLessThan(want: number | bigint): Result;
  toBeLessThanOrEqual(want: number | bigint): Result;
  toBeInstanceOf(want: Function): Result;
  toHaveLength(want: number): Result;
  toMatch(want: RegExp | string): Result;
  toContain(want: unknown): Result;
  toThrow(want?: RegExp | string | Function | Error): Result;
}

type TestAssertion<Result> = TestMatchers<Result> & { not: TestMatchers<Result> };

type TestMethod = "get" | "post" | "put" | "patch" | "delete" | "head" | "options";

declare const app: Record<TestMethod, (path: string, request?: TestRequest) => TestAnswer> & {
  call(method: string, path: string, request?: TestRequest): TestAnswer;
  /** Opens a change feed. */
  follow(path: string, request?: TestRequest): TestFeed;
  readonly clock: TestClock;
  /** Stops the clock, and runs the jobs of synod:db until none is due. It throws if one fails. */
  runJobs(): void;
};

declare function describe(name: string, body: () => unknown): void;
declare function it(name: string, body: () => unknown): void;
declare function test(name: string, body: () => unknown): void;
declare function beforeEach(body: () => unknown): void;
declare function afterEach(body: () => unknown): void;
declare function expect(
  value: unknown,
  message?: string,
): TestAssertion<void> & Record<"resolves" | "rejects", TestAssertion<Promise<void>>>;

/** Placeholders inside a wanted value. */
declare namespace expect {
  function anything(): unknown;
  function any(type: Function): unknown;
  function arrayContaining(want: unknown[]): unknown;
  function objectContaining(want: object): unknown;
  function stringContaining(want: string): unknown;
  function stringMatching(want: RegExp | string): unknown;
}

declare module "synod:test" {
  const exported: {
    app: typeof app;
    describe: typeof describe;
    it: typeof it;
    test: typeof test;
    beforeEach: typeof beforeEach;
    afterEach: typeof afterEach;
    expect: typeof expect;
  };
  export = exported;
}
