// JSON for the body of a request. JSON.stringify turns a Map into {} and NaN into null, and a service would commit that.

/** The built-in class of a value. Unlike instanceof, it also works for values of another frame or context. */
export const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice('[object '.length, -1)

/** Is JSON.stringify, but throws a TypeError for each value whose content would be lost. */
export function strictJSON(body: unknown): string {
  const text: string | undefined = JSON.stringify(body, function (this: Record<string, unknown>, name, value: unknown) {
    const isField = name !== '' && !Array.isArray(this)
    if (isField && typeof value === 'function' && hasData(this)) return undefined // a method
    const lost = value === null ? lostDate(this[name]) : lostValue(value)
    if (!lost) return value
    const place = name === '' ? 'the body' : `${JSON.stringify(name.slice(0, 60))} in the body`
    throw new TypeError(`${place} cannot be sent as JSON: it is ${lost}`)
  })
  if (text === undefined) throw new TypeError('the body cannot be sent as JSON: its toJSON returns nothing')
  return text
}

const convert = 'Convert it to a plain object, an array or text'

const hasData = (object: object) => Object.values(object).some(value => typeof value !== 'function')

const lostDate = (original: unknown) => (tagOf(original) === 'Date' ? 'an invalid Date' : undefined)

/** Describes a value that JSON cannot hold. Its toJSON, if it has one, was already applied. */
function lostValue(value: unknown): string | undefined {
  const tag = tagOf(value)
  if (tag === 'Number') return Number.isFinite(Number(value)) ? undefined : `${value}. Use null or text`
  if (['Undefined', 'String', 'Boolean', 'Array'].includes(tag)) return undefined
  if (typeof value !== 'object' || value === null) return `a ${typeof value}. ${convert}`
  if ('then' in value && typeof value.then === 'function') return 'a Promise. Await it'
  return hidesContent(value, tag) ? `of the class ${value.constructor?.name || tag}. ${convert}` : undefined
}

/** Whether an object keeps its content elsewhere than in its own fields. */
function hidesContent(object: object, tag: string): boolean {
  if (ArrayBuffer.isView(object) || Symbol.asyncIterator in object) return true
  if (['Blob', 'Error', 'File', 'Map', 'Set'].includes(tag)) return true // also if a field was added
  if (Object.keys(object).length > 0) return false
  return tag !== 'Object' || Symbol.iterator in object || inheritsData(object)
}

/** Finds getters, as of private fields, and the fields of a prototype. */
function inheritsData(object: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(object)
  if (!prototype || !Object.getPrototypeOf(prototype)) return false
  const members = Object.values(Object.getOwnPropertyDescriptors(prototype))
  return members.some(member => typeof member.value !== 'function') || inheritsData(prototype)
}
