// The standard leaves most texts of dates to the engine, and ours reads many of them as another time than V8 does.
// This Date reads and writes them as V8 does.
import { parseDate } from './date/parse'
import { replace } from './lib/replace'

const Native = Date
const { prototype, now, UTC } = Native

function primitiveOf(value: object): unknown {
  const convert = (value as Date)[Symbol.toPrimitive]
  // With the hint number, Date's method converts any object in the ordinary way.
  return convert ? convert.call(value, 'default') : prototype[Symbol.toPrimitive].call(value, 'number')
}

function timeOf(value: unknown): unknown {
  const primitive = Object(value) === value && !(value instanceof Native) ? primitiveOf(value as object) : value
  return typeof primitive === 'string' ? parseDate(primitive) : primitive
}

// biome-ignore-start lint/complexity/noArguments: a rest parameter is slower, and most calls have one number
function ParsingDate(value?: unknown): Date | string {
  if (typeof value === 'number' && arguments.length === 1 && new.target === ParsingDate) return new Native(value)
  if (!new.target) return new Native().toString()
  return Reflect.construct(Native, arguments.length === 1 ? [timeOf(value)] : arguments, new.target)
}
// biome-ignore-end lint/complexity/noArguments: see above

for (const name of ['toString', 'toTimeString'] as const) {
  const withoutZoneName = prototype[name]
  replace(prototype, {
    [name]() {
      const text = withoutZoneName.call(this)
      return text.endsWith('GMT+0000') ? `${text} (Coordinated Universal Time)` : text
    },
  })
}

ParsingDate.prototype = prototype
replace(ParsingDate, { name: 'Date', length: 7, now, UTC, parse: (text: unknown) => parseDate(`${text}`) })
replace(prototype, { constructor: ParsingDate })
replace(globalThis, { Date: ParsingDate })
