// Which control stands for each part of a JSON Schema. What no control expresses is entered as JSON, and so
// is what would need too many: the schema comes from the managed service.
import { fields, requiredOf, type Schema } from '../descriptions'

const CONTROLS_MAX = 500
const OPTIONS_PER_CONTROL = 10 // what they cost to draw
const DEPTH_MAX = 5

// cost is at least the number of controls before anybody adds an item.
export type Shape = { schema: Schema; cost: number } & (
  | { kind: 'json' | 'string' | 'multiline' | 'certificate' | 'number' | 'integer' | 'boolean' }
  | { kind: 'enum'; options: unknown[] }
  | { kind: 'lines' | 'list' | 'map'; item: Shape }
  | { kind: 'object'; properties: { name: string; required: boolean; shape: Shape }[] }
)

// With these, a value can have another structure than its type and properties say.
const structural = ['$ref', 'oneOf', 'anyOf', 'allOf', 'if', 'prefixItems', 'patternProperties', 'dependentSchemas']

export function shapeOf(given: unknown, depth = 0): Shape {
  const schema = fields(given)
  const shape = depth > DEPTH_MAX || structural.some(k => k in schema) ? undefined : controlOf(schema, depth + 1)
  if (shape && ['list', 'map', 'object'].includes(shape.kind)) shape.cost *= valuesIn(schema.default)
  return shape && shape.cost <= CONTROLS_MAX ? shape : { kind: 'json', schema, cost: 1 }
}

const valuesIn = (v: unknown): number =>
  v && typeof v === 'object' ? Object.values(v).reduce<number>((sum, inner) => sum + valuesIn(inner), 1) : 1

function controlOf(schema: Schema, depth: number): Shape | undefined {
  const { type = schema.properties ? 'object' : undefined, format, enum: options } = schema
  if (Array.isArray(options)) return { kind: 'enum', schema, options, cost: 1 + options.length / OPTIONS_PER_CONTROL }
  switch (type) {
    case 'string':
      return { kind: format === 'certificate' || format === 'multiline' ? format : 'string', schema, cost: 1 }
    case 'number':
    case 'integer':
    case 'boolean':
      return { kind: type, schema, cost: 1 }
    case 'array': {
      const item = shapeOf(schema.items, depth)
      if (['string', 'number', 'integer'].includes(item.kind)) return { kind: 'lines', schema, item, cost: 1 }
      return item.kind === 'json' ? undefined : { kind: 'list', schema, item, cost: 1 + item.cost }
    }
    case 'object':
      return objectOf(schema, depth)
  }
}

function objectOf(schema: Schema, depth: number): Shape | undefined {
  const required = new Set(requiredOf(schema))
  const named = new Map(Object.entries(fields(schema.properties)))
  for (const name of required) if (!named.has(name)) named.set(name, {})
  if (schema.additionalProperties) {
    const item = shapeOf(schema.additionalProperties, depth)
    return named.size ? undefined : { kind: 'map', schema, item, cost: 2 + item.cost }
  }
  if (!schema.properties) return undefined
  const properties = [...named].map(([name, s]) => ({ name, required: required.has(name), shape: shapeOf(s, depth) }))
  return { kind: 'object', schema, properties, cost: properties.reduce((sum, p) => sum + p.shape.cost, 1) }
}
