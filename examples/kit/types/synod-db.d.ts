// Tables, indexes, sums and jobs. The reference is docs/reference/db.md.
// A project's types of the ccf object give this its members.
interface EndpointRequest {}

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

  /** The name of a field that has a Value, or a path such as 'price.minor', with up to five names. */
  export type Field<Row, Value = KeyPart> = unknown extends Row ? string : Path<Row, Value, []>
  export type Fields<Row> = readonly Field<Row>[]

  /** A row is left out if one of the fields is undefined or null, or if the function returns undefined. */
  export type IndexOptions<Row> =
    | Fields<Row>
    | ((row: Row) => Selected | undefined)
    | { key: Fields<Row> | ((row: Row) => Selected | undefined); unique?: boolean }
    | { keys: (row: Row) => readonly Selected[] | undefined; unique?: boolean }

  export interface SumOptions<Row> {
    /** The row's group, or undefined to leave the row out. */
    by: Fields<Row> | ((row: Row) => Selected | undefined)
    /** An integer. */
    of: Field<Row, number> | ((row: Row) => number)
  }

  // The program has no type for a row of an earlier version.
  type Untyped = any

  export interface TableOptions<Row, Input, Indexes extends string, Sums extends string, RowKey> {
    /** Checks each written row, and its output is stored. A function throws Invalid. */
    schema?: StandardSchema<Input, Row> | (((value: unknown) => Row) & { '~standard'?: undefined })
    indexes?: { [name in Indexes]: IndexOptions<NoInfer<Row>> }
    sums?: { [name in Sums]: SumOptions<NoInfer<Row>> }
    /** Constants for the fields that a row lacks. To add one needs no migration. To change one, raise the version. */
    defaults?: NoInfer<Partial<Row>>
    /** The default is 1. */
    version?: number
    /** Each converts a row of its version to the next. Version 0 is JSON that other code has stored. */
    upgrade?: Record<number, (old: Untyped, key: RowKey) => Exact | void>
  }

  export interface Index<Row> {
    /** Whether list and get work. */
    readonly ready: boolean
    list(options?: ListOptions): Page<Row>
    /** The page of list as JSON. It is faster, because no row is parsed. */
    listJSON(options?: ListOptions): string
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
    /** The page of list as JSON. It is faster, because no row is parsed. */
    listJSON(options?: ListOptions): string
    /** Adds a row, and returns it as stored. Throws Conflict if its key exists. */
    insert(row: Input): Row
    /** Adds or replaces a row, and returns it as stored. */
    put(row: Input): Row
    /** Inserts all rows in their order, or throws and inserts none. */
    insertMany(rows: readonly Input[]): void
    /** Puts all rows in their order, or throws and puts none. */
    putMany(rows: readonly Input[]): void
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

  /**
   * Declares a table. Give the row's type by a schema, such as `schema: row => row as Order`, and the compiler also
   * checks keys and bounds. With `table<Order>(…)` it infers nothing, and so checks only fields and upgrades.
   */
  export function table<
    Row = Untyped,
    Input = Row,
    Indexes extends string = string,
    Sums extends string = string,
    RowKey extends Selected = Key,
    const IndexesBy = unknown,
    const SumsBy = unknown,
  >(
    name: string,
    options: { key: (row: Row) => RowKey; indexes?: IndexesBy; sums?: SumsBy } & TableOptions<Row, Input, Indexes, Sums, KeyPart[]>,
  ): TypedTable<Row, Input, Indexes, Sums, KeyPart[], () => RowKey, IndexesBy, SumsBy>
  /** With textKey, keys are stored as UTF-8, as ccf.strToBuf makes them. */
  export function table<
    Row = Untyped,
    Input = Row,
    Indexes extends string = string,
    Sums extends string = string,
    const IndexesBy = unknown,
    const SumsBy = unknown,
  >(
    name: string,
    options: { textKey: (row: Row) => string; indexes?: IndexesBy; sums?: SumsBy } & TableOptions<Row, Input, Indexes, Sums, string>,
  ): TypedTable<Row, Input, Indexes, Sums, string, () => string, IndexesBy, SumsBy>
  /** With a key of fields, each upgrade needs a type for `old`, and the last must return a Row. */
  export function table<
    Row = Untyped,
    Input = Row,
    Indexes extends string = string,
    Sums extends string = string,
    const KeyBy extends Fields<Row> = Fields<Row>,
    const IndexesBy = unknown,
    const SumsBy = unknown,
    Version extends number = Versions,
  >(
    name: string,
    options: {
      key: KeyBy
      indexes?: IndexesBy
      sums?: SumsBy
      /** The default is 1. */
      version?: Version
      /** Each converts a row of its version to the next. Version 0 is JSON that other code has stored. */
      upgrade?: Record<number, Upgrade<Exact>>
    } & Pick<TableOptions<Row, Input, Indexes, Sums, KeyPart[]>, 'schema' | 'indexes' | 'sums' | 'defaults'> &
      NoInfer<LastUpgrade<Row, Version>>,
  ): TypedTable<Row, Input, Indexes, Sums, KeyPart[], KeyBy, IndexesBy, SumsBy>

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

  export interface QueryParams {
    /** The first value of a name. */
    get(name: string): string | undefined
    getAll(name: string): string[]
    has(name: string): boolean
  }

  /** The request that a handler of `endpoint` gets. Reading a member that is wrongly encoded throws Invalid. */
  export interface DecodedRequest extends EndpointRequest {
    /** The parameters in the path, such as id in `/notes/{id}`. */
    readonly pathParams: Record<string, string>
    readonly queryParams: QueryParams
  }

  /** Returns a handler that decodes the path and the query, and responds to a DbError with its status, code and message. */
  export function endpoint<Arguments extends unknown[] = [request: Untyped], Result = unknown>(
    handler: (...values: Arguments) => Result,
  ): (...values: Arguments) => Result extends Promise<infer Value> ? Promise<Value | Reply> : Result | Reply

  /** Runs a function, and undoes its writes if it throws. A function that returns a promise must be declared as async. */
  export function atomic<Result>(action: () => Result): Result

  export abstract class DbError extends Error {
    readonly status: 400 | 409 | 500 | 503
    readonly code: string
  }
  /** 400: a row, key, cursor or limit is refused. */
  export class Invalid extends DbError {}
  /** 400: the cursor's index or sum has changed. Begin again at the first page. */
  export class StaleCursor extends Invalid {}
  /** 409: another row has the key. */
  export class Conflict extends DbError {}
  /** 500: a newer version of the application has written the data. */
  export class NewerRow extends DbError {}
  /** 503: the table's job has not yet built the index or sum. */
  export class NotReady extends DbError {}

  // The rest is how the compiler checks fields, upgrades and keys. Applications need none of these names.

  type Bytes = Uint8Array | ArrayBuffer

  /** A Key. The tuple makes the compiler infer a type for each part, and not one for all. */
  type Selected = Key | readonly [KeyPart]

  type Path<Row, Value, Depth extends 0[]> = Depth['length'] extends 5
    ? never
    : Row extends KeyPart | readonly unknown[] | null | undefined
      ? never
      : { [Name in keyof Row & string]: PathFrom<Name, Row[Name], Value, Depth> }[keyof Row & string]

  type PathFrom<Name extends string, Member, Value, Depth extends 0[]> = unknown extends Member
    ? Name | `${Name}.${string}`
    : Member extends Value
      ? Name
      : `${Name}.${Path<Member, Value, [...Depth, 0]>}`

  type ValueAt<Row, Name> = unknown extends Row
    ? unknown
    : Row extends unknown
      ? Name extends keyof Row
        ? Row[Name]
        : Name extends `${infer First extends keyof Row & string}.${infer Rest}`
          ? ValueAt<Row[First], Rest>
          : never
      : never

  /** As a method, it may declare any type for `old`. If it declares none, `old` is unknown. */
  type Upgrade<Result> = { convert(old: unknown, key: KeyPart[]): Result }['convert']

  /** Any value. The compiler may meet an upgrade before it knows the row, and must not widen 'open' to string then. */
  type Exact = '' | 0 | true | [Exact?] | Exact[] | { [name: string]: Exact } | NonNullable<unknown> | null | undefined

  /** The numbers from 0 to 99, in order. */
  type Numbers<Found extends number[] = []> = Found['length'] extends 100 ? Found : Numbers<[...Found, Found['length']]>
  type Versions = Exclude<Numbers[number], 0>
  type Previous<Version> = Version extends Versions ? [never, ...Numbers][Version] : never

  type LastUpgrade<Row, Version> = Version extends unknown
    ? (Version extends 1 ? { version?: 1 } : { version: Version }) & {
        upgrade?: { [Last in Previous<Version>]?: Upgrade<unknown extends Row ? Exact : Row> }
      }
    : never

  /** Keys of one kind sort among each other. So a key may be any text, also if a row has only 'open' or 'closed'. */
  type KindOf<Part> = unknown extends Part
    ? KeyPart
    : Part extends string
      ? string
      : Part extends number
        ? number
        : Part extends boolean
          ? boolean
          : Part extends Bytes
            ? Bytes
            : never

  type KindsOf<Given> = unknown extends Given ? Tuple : Given extends readonly unknown[]
    ? { readonly [Place in keyof Given]: KindOf<Given[Place]> }
    : Given extends KeyPart
      ? readonly [KindOf<Given>]
      : never

  /** The list of fields or the function in the options of an index or sum. */
  type SelectorOf<All, Name> = Name extends keyof All
    ? All[Name] extends { key: infer Selector } | { by: infer Selector }
      ? Selector
      : All[Name] extends { keys: (row: never) => readonly (infer One)[] | undefined }
        ? () => One
        : All[Name]
    : unknown

  /** The tuple that a list of fields or a function selects. */
  type PartsOf<Row, Selector> = Selector extends readonly unknown[]
    ? { readonly [Place in keyof Selector]: KindOf<ValueAt<Row, Selector[Place]>> }
    : Selector extends (row: never) => infer Result
      ? [Result] extends [undefined] ? Tuple : KindsOf<Result>
      : Tuple

  /** With a function, a bound may have a value that sorts before or after all keys, and further parts. */
  type BoundOf<Selector, Parts extends Tuple> = Selector extends readonly unknown[]
    ? Partial<Parts>
    : Parts extends unknown
      ? readonly [...{ [Place in keyof Parts]?: Parts[Place] | boolean | Bytes | '' | 0 }, ...KeyPart[]]
      : never

  type PartMayMatch<Part, Wanted> = [Extract<Part, Wanted> | Extract<KindOf<Part>, Wanted>] extends [never] ? false : true

  type MayMatch<Given, Wanted> = Wanted extends readonly unknown[]
    ? Given extends Tuple
      ? false extends
          | (Given['length'] & Wanted['length'] extends never ? false : true)
          | { [Place in keyof Given]: PartMayMatch<Given[Place], Wanted[Place extends keyof Wanted ? Place : number]> }[number]
        ? false
        : true
      : MayMatch<[Given], Wanted>
    : never

  // In generic code, where the compiler cannot decide this, it disregards a branch with `any`. So such code passes.
  type Mismatch<Given, Wanted> = true extends MayMatch<Given, Wanted> ? never : Untyped

  /** Refuses only what cannot be right. A value of a wider type, such as Key, passes. */
  type Matching<Given, Wanted> = [Mismatch<Given, Wanted>] extends [never] ? Given : Wanted

  /** Refuses a `prefix` that is given, but may be undefined. The first branch only serves to infer Options. */
  type DefinedPrefix<Options, Selector> = [Options] extends [never]
    ? Options
    : [Options, Selector] extends [{ prefix: unknown }, readonly unknown[]]
      ? { prefix: Key }
      : unknown

  interface Lookup<Parts, Result> {
    <const Given extends Key = Key>(key: Matching<Given, Parts>): Result
  }

  interface Listing<Selector, Parts extends Tuple, Result> {
    <const Prefix extends Key = Key, const From extends Key = Key, const To extends Key = Key, Options = unknown>(
      options?: Omit<ListOptions, 'prefix' | 'from' | 'to'> & {
        /** Only keys that begin with these parts. */
        prefix?: Matching<Prefix, Partial<Parts>> | undefined
        /** Only keys from this whole tuple on. */
        from?: Matching<From, BoundOf<Selector, Parts>> | undefined
        /** Only keys below this whole tuple. */
        to?: Matching<To, BoundOf<Selector, Parts>> | undefined
      } & DefinedPrefix<Options, Selector>,
    ): Result
  }

  interface Reads<Row, Selector, Item, Found> {
    get: Lookup<PartsOf<Row, Selector>, Found>
    list: Listing<Selector, PartsOf<Row, Selector>, Page<Item>>
  }

  interface RowReads<Row, Selector> extends Reads<Row, Selector, Row, Row | undefined> {
    /** The page of list as JSON. It is faster, because no row is parsed. */
    listJSON: Listing<Selector, PartsOf<Row, Selector>, string>
  }

  /** A Table that knows the types of its keys. */
  interface TypedTable<Row, Input, Indexes extends string, Sums extends string, RowKey, KeyBy, IndexesBy, SumsBy>
    extends Omit<Table<Row, Input, Indexes, Sums, RowKey>, 'by' | 'sums' | 'get' | 'list' | 'listJSON' | 'has' | 'delete' | 'at' | 'writtenAt'>,
      RowReads<Row, KeyBy> {
    readonly by: {
      readonly [Name in Indexes]: Omit<Index<Row>, 'get' | 'list' | 'listJSON'> &
        RowReads<Row, SelectorOf<IndexesBy, Name>>
    }
    readonly sums: {
      readonly [Name in Sums]: Omit<Sum, 'get' | 'list'> &
        Reads<Row, SelectorOf<SumsBy, Name>, Total & { key: KeyPart[] }, Total>
    }
    has: Lookup<PartsOf<Row, KeyBy>, boolean>
    /** Returns whether the row existed. */
    delete: Lookup<PartsOf<Row, KeyBy>, boolean>
    /** The rows that an earlier transaction has written. */
    at(state: PastState): { get: Lookup<PartsOf<Row, KeyBy>, Row | undefined> }
    /** The seqno of the row's last insert or put before this transaction. */
    writtenAt: Lookup<PartsOf<Row, KeyBy>, number | undefined>
  }
}
