// Zod 4 compiles each object of a schema when it is first used. A request begins with the memory that the modules had
// after loading, so each request would compile them again. This has them compiled once, before that memory is saved.

interface ZodSchema {
  _zod: {
    def: { type: string; shape?: object }
    parse(payload: { value: unknown; issues: unknown[] }, context: { async: false }): unknown
  }
}

/** A node calls this global when all modules are evaluated, unless one of them has had an effect. */
const HOOK = 'synod.beforeSnapshot'

/** A getter in a shape can make new schemas without end. */
const SCHEMAS_MAX = 2000

/** Since version 4.7, Zod compiles an object only at its third use. */
const USES = 3

const schemas = new Set<ZodSchema>()

/** Waits for the end of loading, since a schema may refer to one that is declared later. Ignores other libraries. */
export function compileAfterLoad(schema: unknown): void {
  if (!isZod(schema)) return
  if (schemas.size === 0) {
    const earlier = Reflect.get(globalThis, HOOK)
    Reflect.set(globalThis, HOOK, () => {
      earlier?.()
      compileAll()
    })
  }
  add(schema)
}

const isZod = (value: unknown): value is ZodSchema => (value as Partial<ZodSchema> | null)?._zod?.def !== undefined

function add(value: unknown): void {
  if (isZod(value) && schemas.size < SCHEMAS_MAX) schemas.add(value)
}

/** Zod compiles an object, and then reads its first field. That throws, so no default, refinement or transform runs. */
function compileAll(): void {
  const stop = () => {
    throw new TypeError('This value has no fields.')
  }
  const value = new Proxy({}, { get: stop, has: stop, ownKeys: stop })
  for (const { _zod: zod } of schemas) {
    for (let use = 0; use < USES; use++) {
      try {
        if (use === 0) addParts(zod.def)
        if (zod.def.type === 'object') zod.parse({ value, issues: [] }, { async: false })
      } catch {
        // If the schema itself is at fault, it throws again at a write.
      }
    }
  }
}

function addParts(definition: ZodSchema['_zod']['def']): void {
  // A default is a getter that calls the application's function, so no getter but shape is read.
  const members = Object.values(Object.getOwnPropertyDescriptors(definition)).flatMap(member => member.value)
  for (const part of [...members, ...Object.values(definition.shape ?? {})]) add(part)
}
