// Compares the client's public names and types with their snapshot. `make tidy` rewrites the snapshot.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { API, ModifierFlags, ModuleKind, ScriptTarget, SymbolFlags, TypeFormatFlags } from 'typescript/sync'

const inPackage = name => fileURLToPath(new URL(`../${name}`, import.meta.url))
const snapshot = inPackage('../../internal/repocheck/testdata/interfaces/typescript.txt')
const { exports } = JSON.parse(readFileSync(inPackage('package.json'), 'utf8'))

const entryPoints = Object.entries(exports).flatMap(([path, target]) => {
  if (typeof target === 'string') return []
  if (target.types) return [{ name: path, ...target }]
  return Object.entries(target).map(([condition, files]) => ({ name: `${path} (${condition})`, ...files }))
})

const compiler = new API()
after(() => compiler.close())
const program = compiler.createProgram(
  entryPoints.map(entry => inPackage(entry.types)),
  { strict: true, target: ScriptTarget.ES2022, module: ModuleKind.NodeNext, types: [] },
)
const { checker } = program.getProject()

/** Each alternative of a union has its own line, so that a diff shows which one has changed. */
function* describeType(name, type) {
  for (const part of type.isUnionType() ? type.getTypes() : [type]) {
    yield `${name}: ${checker.typeToString(part, undefined, TypeFormatFlags.NoTruncation)}`
  }
}

function* describeSignature(name, signature) {
  const parameters = signature.getParameters()
  const declarations = parameters.map(parameter => parameter.valueDeclaration.resolve())
  const required = declarations.filter(declaration => !checker.isOptionalParameter(declaration)).length
  for (let count = required; count <= parameters.length; count++) yield `${name} number of arguments: ${count}`
  for (const [i, parameter] of parameters.entries()) {
    const type = checker.getTypeOfSymbol(parameter)
    yield* describeType(`${name} argument ${i + 1}`, type)
    if (/^(options|limits|expected)$/.test(parameter.name)) {
      for (const option of type.getNonNullableType().getProperties()) yield `${name} option: ${option.name}`
    }
  }
  yield* describeType(`${name} result`, signature.getReturnType())
}

function* describeValue(name, type) {
  const signatures = type.getCallSignatures()
  if (signatures.length === 0) yield* describeType(name, type)
  for (const signature of signatures) yield* describeSignature(name, signature)
}

function* describeMembers(name, type) {
  for (const member of type.getProperties()) {
    const declaration = member.valueDeclaration?.resolve()
    if (!declaration || program.isSourceFileDefaultLibrary(declaration.getSourceFile())) continue
    if (member.name.startsWith('#') || declaration.modifierFlags & ModifierFlags.Private) continue
    yield* describeValue(`${name}.${member.name}`, checker.getTypeOfSymbol(member))
  }
}

function* describeExport(exported, isValue) {
  const { name } = exported
  const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
  const [type, value] = [checker.getDeclaredTypeOfSymbol(symbol), checker.getTypeOfSymbol(symbol)]
  if (!type.isClassOrInterface()) return yield* describeValue(name, isValue ? value : type)
  yield* describeMembers(name, type)
  if (!isValue) return
  yield* describeMembers(`static ${name}`, value)
  for (const base of type.getBaseTypes()) yield `${name} extends: ${base.getSymbol().name}`
  for (const signature of value.getConstructSignatures()) yield* describeSignature(`new ${name}`, signature)
}

async function offered() {
  const lines = Object.keys(exports).map(path => `${path}: entry point`)
  for (const entry of entryPoints) {
    const values = await import(`../${entry.default}`)
    const module = checker.getSymbolAtLocation(program.getSourceFile(inPackage(entry.types)))
    for (const exported of checker.getExportsOfModule(module)) {
      const isValue = exported.name in values
      lines.push(`${entry.name} ${exported.name}: ${isValue ? 'value' : 'type'}`, ...describeExport(exported, isValue))
    }
  }
  return new Set(lines)
}

const advice =
  `${snapshot} differs from the code. If you meant this change, run make tidy. ` +
  'If users lose something, also add an upgrade step to CHANGELOG.md.'

test('the interface is that of the snapshot', async () => {
  const now = [...(await offered())].sort()
  if (process.env.UPDATE_SNAPSHOT) writeFileSync(snapshot, `${now.join('\n')}\n`)
  const listed = readFileSync(snapshot, 'utf8').split(/\r?\n/).filter(Boolean)
  const gone = listed.filter(line => !now.includes(line))
  const added = now.filter(line => !listed.includes(line))
  const difference = [advice, 'Gone:', ...gone, 'New:', ...added].join('\n')
  assert.equal(gone.length + added.length, 0, difference)
})
