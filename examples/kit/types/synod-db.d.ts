// Tables, indexes, sums and jobs. The reference is docs/reference/db.md.
declare module 'synod:db' {
  export type KeyPart = string | number | boolean | Uint8Array | ArrayBuffer
  export type Tuple = readonly KeyPart[]
  /** A tuple, or its only part. */
  export type Key = Tuple | KeyPart

  export interface ListOptions {
    /** Only keys that begin with these parts. */
    prefix?: Key | undefined
    /** Only keys from this whole tuple on. */
    from?: Key | undefined
    /** Only keys below this whole tuple. */
    to?: Key | undefined
    reverse?: boolean | undefined
    /** From 1 to 10,000. The default is 1000. */
    limit?: number | undefined
    /** The cursor of the previous page. */
    after?: string | null | undefined
  }

  export interface Page<Item> {
    items: Item[]
    /** Undefined on the last page. */
    cursor: string | undefined
  }

  /** A schema of Zod, Valibot, ArkType or another library that follows standardschema.dev. */
  export interface StandardSchema<Input, Row> {
    readonly '~standard': {
      readonly validate: (value: unknown) => SchemaResult<Row> | Promise<unknown>
      readonly types?: { readonly input: Input; readonly output: Row } | undefined
    }
  }
  export type SchemaResult<Row> =
    | { readonly value: Row; readonly issues?: undefined }
    | { readonly issues: readonly Issue[] }
  export interface Issue {
    readonly message: string
    readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
  }

  /** The name of a field, or a path such as 'price.minor'. */
  export type Field<Row> = string
  export type Fields<Row> = readonly Field<Row>[]

  /** A row is left out if one of the fields is undefined or null, or if the function returns undefined. */
  export type IndexOptions<Row> =
    | Fields<Row>
    | ((row: Row) => Key | undefined)
    | { key: Fields<Row> | ((row: Row) => Key | undefined); unique?: boolean }
    | { keys: (row: Row) => readonly Key[] | undefined; unique?: boolean }

  export interface SumOptions<Row> {
    /** The row's group, or undefined to leave the row out. */
    by: Fields<Row> | ((row: Row) => Key | undefined)
    /** An integer. */
    of: Field<Row> | ((row: Row) => number)
  }

  // The program has no type for a row of an earlier version.
  type Untyped = any

  export interface TableOptions<Row, Input, Indexes extends string, Sums extends string, RowKey> {
    /** Checks each written row, and its output is stored. A function throws Invalid. */
    schema?: StandardSchema<Input, Row> | (((value: unknown) => Row) & { '~standard'?: undefined })
    indexes?: { [name in Indexes]: IndexOptions<NoInfer<Row>> }
    sums?: { [name in Sums]: SumOptions<NoInfer<Row>> }
    /** The default is 1. */
    version?: number
    /** Each converts a row of its version to the next. Version 0 is JSON that other code has stored. */
    upgrade?: Record<number, (old: Untyped, key: RowKey) => unknown>
  }

  export interface Index<Row> {
    /** Whether list and get work. */
    readonly ready: boolean
    list(options?: ListOptions): Page<Row>
    /** Only for a unique index. */
    get(key: Key): Row | undefined
    /** The groups of rows with equal keys at which the job of a new unique index fails. */
    duplicates(): Row[][]
  }

  export interface Total {
    sum: number
    count: number
  }

  export interface Sum {
    /** Whether list and get work. */
    readonly ready: boolean
    list(options?: ListOptions): Page<Total & { key: KeyPart[] }>
    get(group: Key): Total
  }

  /** The second argument of a feed's function. */
  export interface Change {
    readonly writes: readonly { map: string; key: ArrayBuffer; value?: ArrayBuffer | undefined }[]
  }

  export interface PastState {
    readonly kv: Record<string, { get(key: ArrayBuffer): ArrayBuffer | undefined }>
  }

  /** How far a table's job has come. */
  export interface Migration {
    /** In the phases check and failed, no row has been changed. */
    phase: 'check' | 'failed' | 'rewrite'
    /** An integer from 0 to 100, within the phase. */
    percent: number
  }

  /** A row that stops a table's job. */
  export interface Failure<RowKey = KeyPart[] | string> {
    key: RowKey
    /** The version in which the row is stored. */
    version: number
    /** The row as stored. */
    row: unknown
    message: string
    /** The name of the unique index, if the row is a duplicate. */
    index?: string
  }

  export interface Table<
    Row,
    Input = Row,
    Indexes extends string = never,
    Sums extends string = never,
    RowKey = KeyPart[] | string,
  > {
    readonly by: Readonly<Record<Indexes, Index<Row>>>
    readonly sums: Readonly<Record<Sums, Sum>>
    readonly size: number
    get(key: Key): Row | undefined
    has(key: Key): boolean
    list(options?: ListOptions): Page<Row>
    /** Adds a row, and returns it as stored. Throws Conflict if its key exists. */
    insert(row: Input): Row
    /** Adds or replaces a row, and returns it as stored. */
    put(row: Input): Row
    /** Returns whether the row existed. */
    delete(key: Key): boolean
    /** The rows that a transaction has written. A deleted row is undefined. `upgraded` marks a rewrite by the job. */
    changes(change: Change): { key: RowKey; row: Row | undefined; upgraded?: true }[]
    /** The rows that an earlier transaction has written. */
    at(state: PastState): { get(key: Key): Row | undefined }
    /** The seqno of the row's last insert or put before this transaction. */
    writtenAt(key: Key): number | undefined
    /** Undefined if the table's job has nothing to do. */
    progress(): Migration | undefined
    /** The failing rows and the duplicates that the job has found so far. A page may be short while it has a cursor. */
    failures(options?: Pick<ListOptions, 'limit' | 'after'>): Page<Failure<RowKey>>
    /** Runs one step of the table's job. Only a table that is declared inside a function needs this. */
    maintain(): { more: boolean }
  }

  export function table<Row = Untyped, Input = Row, Indexes extends string = string, Sums extends string = string>(
    name: string,
    options: { key: Fields<Row> | ((row: Row) => Key) } & TableOptions<Row, Input, Indexes, Sums, KeyPart[]>,
  ): Table<Row, Input, Indexes, Sums, KeyPart[]>
  /** With textKey, keys are stored as UTF-8, as ccf.strToBuf makes them. */
  export function table<Row = Untyped, Input = Row, Indexes extends string = string, Sums extends string = string>(
    name: string,
    options: { textKey: (row: Row) => string } & TableOptions<Row, Input, Indexes, Sums, string>,
  ): Table<Row, Input, Indexes, Sums, string>

  export interface JobOptions {
    /** The pause between runs: milliseconds, or such as "30s", "5m", "2h" or "1d". Without it, the job runs once. */
    every?: string | number
  }

  export interface Progress<Cursor> {
    /** Whether the run needs another step. The default is whether there is a cursor. */
    more?: boolean
    /** A JSON value for the next step. */
    cursor?: Cursor | undefined
  }

  // A step may have no return statement.
  type StepResult<Cursor> = Progress<Cursor> | void
  export type Step<Cursor> = (last: { cursor: Cursor | undefined }) => StepResult<Cursor> | Promise<StepResult<Cursor>>

  export interface Reply {
    statusCode: number
    headers?: Record<string, string>
    body: unknown
  }

  /** Declares a job. Export it from a module that app.json names: the export's name is the job's. */
  export function job<Cursor = string>(options: JobOptions, step: Step<Cursor>): () => Promise<Reply>

  /** Returns a handler that responds to a DbError with its status, code and message. */
  export function endpoint<Arguments extends unknown[] = [request: Untyped], Result = unknown>(
    handler: (...values: Arguments) => Result,
  ): (...values: Arguments) => Result extends Promise<infer Value> ? Promise<Value | Reply> : Result | Reply

  export abstract class DbError extends Error {
    readonly status: 400 | 409 | 500 | 503
    readonly code: string
  }
  /** 400: a row, key, cursor or limit is refused. */
  export class Invalid extends DbError {}
  /** 409: another row has the key. */
  export class Conflict extends DbError {}
  /** 500: a newer version of the application has written the data. */
  export class NewerRow extends DbError {}
  /** 503: the table's job has not yet built the index or sum. */
  export class NotReady extends DbError {}
}
