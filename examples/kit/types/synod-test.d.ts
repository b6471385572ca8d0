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

interface TestMatchers {
  toBe(want: unknown): void;
  toEqual(want: unknown): void;
  toBeTruthy(): void;
  toBeFalsy(): void;
  toBeNull(): void;
  toBeUndefined(): void;
  toBeDefined(): void;
  toBeGreaterThan(want: number | bigint): void;
  toBeGreaterThanOrEqual(want: number | bigint): void;
  toBeLessThan(want: number | bigint): void;
  toBeLessThanOrEqual(want: number | bigint): void;
  toBeInstanceOf(want: Function): void;
  toHaveLength(want: number): void;
  toMatch(want: RegExp | string): void;
  toContain(want: unknown): void;
  toThrow(want?: RegExp | string | Function): void;
}

type TestMethod = "get" | "post" | "put" | "patch" | "delete" | "head" | "options";

declare const app: Record<TestMethod, (path: string, request?: TestRequest) => TestAnswer> & {
  call(method: string, path: string, request?: TestRequest): TestAnswer;
};

declare function describe(name: string, body: () => void): void;
declare function it(name: string, body: () => void): void;
declare function test(name: string, body: () => void): void;
declare function beforeEach(body: () => void): void;
declare function afterEach(body: () => void): void;
declare function expect(value: unknown): TestMatchers & { not: TestMatchers };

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
