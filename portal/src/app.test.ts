import { describe, expect, test } from 'vitest'
import { checkBundle, endpointsOf } from './changes/bundle'
import { diffLines, fold } from './ui/diff'
import { createNetwork } from './intents'
import { ago, plain } from './ui/ui'
import { sentenceOf } from './titles'
import { wantsOwnConstitution, constitutionMissing } from './screens/networks/constitution'

describe('differences', () => {
  test.each([
    ['a\nb\nc', 'a\nx\nc', ' a,-b,+x, c'],
    ['', 'a', '+a'],
    ['a', '', '-a'],
    ['a\na\nb', 'a\nb', ' a,-a, b'],
    ['a', 'a', ' a'],
  ])('%j to %j', (a, b, want) => {
    expect(
      diffLines(a, b)
        .map(l => l.kind + l.text)
        .join(','),
    ).toBe(want)
  })
  test('both texts can be rebuilt from their diff', () => {
    const word = () => 'abc'[Math.floor(Math.random() * 3)]!
    for (let i = 0; i < 300; i++) {
      const a = Array.from({ length: i % 12 }, word).join('\n')
      const b = Array.from({ length: (i * 7) % 12 }, word).join('\n')
      const d = diffLines(a, b)
      expect(
        d
          .filter(l => l.kind !== '+')
          .map(l => l.text)
          .join('\n'),
      ).toBe(a)
      expect(
        d
          .filter(l => l.kind !== '-')
          .map(l => l.text)
          .join('\n'),
      ).toBe(b)
    }
  })
  test('what is far from a change is folded', () => {
    const a = Array.from({ length: 100 }, (_, i) => String(i)).join('\n')
    expect(fold(diffLines(a, a))).toEqual([])
    expect(
      fold(diffLines(a, a.replace('\n50\n', '\nx\n')))
        .map(l => l.kind)
        .join(''),
    ).toBe('…   -+   …')
  })
})

test('untrusted text shows its invisible characters', () => {
  expect(plain('a\u202eb\u0000<b>')).toBe('a⟨U+202E⟩b⟨U+0000⟩<b>')
})

test('only known actions get a description', () => {
  expect(sentenceOf({ name: 'set_recovery_threshold', args: { recovery_threshold: 2 } })).toBe(
    'Set the recovery threshold to 2',
  )
  expect(
    sentenceOf({
      name: 'set_js_app',
      args: { bundle: { metadata: { endpoints: { '/a': { get: {} } } }, modules: [] } },
    }),
  ).toContain('1 endpoint')
  for (const name of ['nothing', 'constructor', '__proto__', 'toString'])
    expect(sentenceOf({ name })).toBe(`Unknown action ${name}`)
})

test('a network holds certificates and no key', () => {
  const i = createNetwork({
    subscription: 's',
    group: 'g',
    name: 'n',
    location: 'l',
    nodeCount: 3,
    zones: ['a'],
    app: 'sample',
    constitution: '',
    members: [{ name: 'm', certificate: 'C', encryptionKey: 'E' }],
    backupTarget: '',
    backupEvery: '24h',
    deleteProtection: false,
  })
  expect(i.path).toBe('/subscriptions/s/resourceGroups/g/providers/Microsoft.ConfidentialLedger/managedCCFs/n')
  expect(i.body).toEqual({
    location: 'l',
    properties: {
      deploymentType: { languageRuntime: 'JS', appSourceUri: 'sample' },
      nodeCount: 3,
      zones: ['a'],
      memberIdentityCertificates: [{ certificate: 'C', encryptionkey: 'E', tags: { identifier: 'm' } }],
      backupPolicy: { every: '24h' },
    },
  })
})

test('a network does not get the shipped constitution for one that was refused', () => {
  const n = {
    subscription: 's',
    group: 'g',
    name: 'n',
    location: 'l',
    nodeCount: 3,
    zones: [],
    app: 'sample' as const,
    constitution: '',
    members: [],
    backupTarget: '',
    backupEvery: '',
    deleteProtection: false,
  }
  expect(constitutionMissing(n)).toBe('')
  expect(constitutionMissing({ ...n, ownConstitution: true })).toContain('your own constitution')
  expect(constitutionMissing({ ...n, ownConstitution: true, constitution: ' \n' })).toContain('your own constitution')
  expect(constitutionMissing({ ...n, ownConstitution: true, constitution: 'export function resolve() {}' })).toBe('')
  expect(wantsOwnConstitution({ ...n, constitution: 'a draft of an earlier release' })).toBe(true)
})

test('nothing is deployed to nodes that run a native application', () => {
  const bundle = { metadata: { endpoints: {} }, modules: [] }
  expect(checkBundle(bundle, 'native')).toEqual([expect.stringContaining('native')])
  for (const application of ['javascript', '', undefined])
    expect(checkBundle(bundle, application).filter(c => c.includes('native'))).toEqual([])
})

test('bundles are checked before they are proposed', () => {
  const bundle = {
    metadata: {
      endpoints: {
        '/x': { get: { js_module: 'a.js', js_function: 'f', authn_policies: ['no_auth'], mode: 'readonly' } },
      },
    },
    modules: [{ name: 'a.js', module: 'export function f() {}' }],
  }
  expect(checkBundle(bundle)).toEqual([])
  expect(endpointsOf(bundle)).toEqual(['GET /x → a.js#f, readonly, no_auth'])
  bundle.metadata.endpoints['/x'].get.authn_policies = []
  expect(checkBundle(bundle)).toEqual([])
  bundle.modules = []
  expect(checkBundle(bundle)).toHaveLength(1)
})

test('times are written as their distance from now', () => {
  expect([ago(-5000), ago(-120e3), ago(7200e3), ago(-1000), ago(-86400e3 * 3)]).toEqual([
    '5 s ago',
    '2 min ago',
    'in 2 h',
    'now',
    '3 days ago',
  ])
})
