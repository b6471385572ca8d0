import { X509Certificate, generateKeyPairSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { isKnown } from '../titles'
import { fill, forms, type Form, type FormName } from './forms'
import type { Entry } from './values'

const keyFile = readFileSync(new URL('../crypto/testdata/release-0.1.0/member.pem', import.meta.url), 'utf8')
const certificate = new X509Certificate(/-----BEGIN CERTIFICATE.*?END CERTIFICATE-----/s.exec(keyFile)![0])
const cert = certificate.toString()
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
const key = rsa.publicKey.export({ type: 'spki', format: 'pem' }) as string

const choose = (name: FormName, files: Record<string, string | Buffer>) =>
  (forms[name] as Form)
    .fields!.find(f => f.kind === 'file')!
    .read(Object.entries(files).map(([file, content]) => new File([content as string], file)))
const utf16 = (s: string) => Buffer.from(`\uFEFF${s.replaceAll('\n', '\r\n')}`, 'utf16le')

test('each form is named after an action that voters get a sentence for', () => {
  expect(Object.keys(forms).filter(name => !isKnown(name))).toEqual(['json'])
})

test.each<[string, Record<string, string | Buffer>]>([
  ['one file', { 'a.pem': cert + key }],
  ['two files', { 'key.pem': key, 'a.pem': cert }],
  ['PowerShell', { 'a.pem': utf16(cert + key) }],
  ['openssl -text', { 'a.pem': `Certificate:\n    Data: …\n${cert}\n\n${key}` }],
  ['DER', { 'a.cer': certificate.raw, 'key.pem': key }],
])('the keys of a member: %s', async (_, files) => {
  expect(fill('set_member', { name: ' Contoso ', ...(await choose('set_member', files)) }).actions).toEqual([
    { name: 'set_member', args: { cert, encryption_pub_key: key, member_data: { identifier: 'Contoso' } } },
  ])
})

test.each<[string | Buffer, string]>([
  [keyFile, 'a: This is a private key'],
  [rsa.privateKey.export({ type: 'pkcs8', format: 'der' }), 'a: No certificate'],
  ['', 'a: No certificate'],
  [cert.replace(/\n.*\n/, '\n'), 'a: The PEM text is damaged'],
  [key, 'The certificate is missing'],
  [' '.repeat(1e6 + 1), 'a: Too large'],
])('a wrong file is refused with its cause: %#', async (a, cause) => {
  await expect(choose('set_user', { a })).rejects.toThrow(cause)
})

test('a pasted private key never becomes an action', () => {
  const jwks = JSON.stringify({ keys: [rsa.privateKey.export({ format: 'jwk' })] })
  for (const got of [
    fill('set_user', { cert: keyFile }),
    fill('set_member', { name: 'a', cert, key: keyFile }),
    fill('set_jwt_issuer', { issuer: 'a', roots: keyFile }),
    fill('set_jwt_issuer', { issuer: 'a', source: 'file', keys: jwks }),
  ]) {
    expect(got.actions).toEqual([])
    expect(Object.values(got.errors).join()).toContain('private key')
  }
})

test('data that nobody edits stays as it is', () => {
  const data = JSON.parse('{"a":"12","b":12,"c":false,"d":null,"e":{"f":[1]},"g":"x\\ny","h":"","__proto__":1}')
  const [action] = fill('set_user_data', { id: 'u' }, { users: [{ id: 'u', name: 'u', data }] }).actions
  expect(JSON.stringify(action!.args)).toBe(JSON.stringify({ user_id: 'u', user_data: data }))
})

test.each<[Entry[], string]>([
  [[{ name: 'n', kind: 'number', value: '1,5' }], 'n: Not a number'],
  [[{ name: 'n', kind: 'number', value: '9007199254740993' }], 'too large to stay exact'],
  [[{ name: 'n', kind: 'json', value: '[9007199254740993]' }], 'too large to stay exact'],
  [[{ name: '', kind: 'text', value: 'x' }], 'has no name'],
  [Array(2).fill({ name: 'n', kind: 'text', value: '' }), 'Two lines'],
])('wrong data is named: %#', (data, cause) => {
  expect(fill('set_user', { cert, data }).errors.data).toContain(cause)
})

test('one changed option leaves the others as they are', () => {
  const runtime = {
    max_heap_bytes: 1e8,
    max_stack_bytes: 1e6,
    max_execution_time_ms: 700,
    max_cached_interpreters: 0,
    return_exception_details: true,
  }
  expect(fill('set_js_runtime_options', { log: true }, { runtime }).actions[0]!.args).toEqual({
    ...runtime,
    log_exception_details: true,
  })
})

test('an issuer that is asked for its keys gets its CA bundle first', () => {
  const issuer = 'https://login.example.com'
  expect(fill('set_jwt_issuer', { issuer, roots: cert }).errors).toEqual({ audiences: 'Required.' })
  expect(fill('set_jwt_issuer', { issuer, audiences: 'a\r\n\r\n b\n', roots: cert + cert }).actions).toEqual([
    { name: 'set_ca_cert_bundle', args: { name: issuer, cert_bundle: cert + cert } },
    {
      name: 'set_jwt_issuer',
      args: { issuer, audiences: ['a', 'b'], auto_refresh: true, ca_cert_bundle_name: issuer },
    },
  ])
})

test('the files of a constitution are joined by name, whatever their encoding', async () => {
  expect(await choose('set_constitution', { 'b.js': utf16('// ü\nb'), 'a.js': '\uFEFFa' })).toEqual({
    text: 'a\n// ü\nb',
  })
  await expect(choose('set_constitution', { 'a.js': Buffer.from('// ü', 'latin1') })).rejects.toThrow(
    /^a.js: .*not UTF-8/,
  )
})

test('numbers and days are checked', () => {
  for (const shares of ['', '0', '1.5', '255', 'two', '0x2'])
    expect(fill('set_recovery_threshold', { shares }).actions).toEqual([])
  expect(fill('set_service_certificate_validity', { from: '2027-02-30' }).errors.from).toContain('Write a day')
  expect(fill('set_service_certificate_validity', { from: '2027-02-03' }).actions[0]!.args).toEqual({
    valid_from: '2027-02-03 00:00:00Z',
    validity_period_days: 365,
  })
})

test('JSON can be a proposal, a list or one action', () => {
  const one = { name: 'own', args: { a: 1 } }
  for (const given of [{ actions: [one] }, [one], one])
    expect(fill('json', { json: JSON.stringify(given) }).actions).toEqual([one])
  for (const json of ['{', 'null', '[]', '{"actions":[null]}', '{"actions":{}}', '3'])
    expect(fill('json', { json }).errors.json).toMatch(/^Not /)
})

test('a proposal file keeps its reason', () => {
  const file = (reason: unknown) => fill('json', { json: JSON.stringify({ actions: [{ name: 'own' }], reason }) })
  expect(file({ title: 'Why' }).reason).toEqual({ title: 'Why' })
  expect(file({ titel: 'Why' }).errors.json).toMatch(/reason/)
})

test('chips begin with the present list, and only a check allows all', () => {
  const now = { machines: { chipIds: ['59790fb1c39f35c1'] } }
  expect(fill('set_snp_chips', {}, now).actions[0]?.args).toEqual({ chip_ids: ['59790fb1c39f35c1'] })
  expect(fill('set_snp_chips', { chips: '' }, now).errors).toEqual({ chips: 'Required.' })
  expect(fill('set_snp_chips', { chips: '59790fb1c39f35c1\nab' }, now).errors.chips).toContain('ID 2 is wrong')
  expect(fill('set_snp_chips', { any: true }, now).actions[0]?.args).toEqual({ chip_ids: 'any' })
})

test('platform flags keep the present ones, and require the safer value', () => {
  const fixed = { machines: { platformFlags: { mitigation_1: true } } }
  expect(fill('set_snp_platform_flags', {}, fixed).actions[0]?.args).toEqual({ flags: { mitigation_1: true } })
  const now = { machines: { platformFlags: { ecc_enabled: true } } }
  expect(fill('set_snp_platform_flags', { smt_enabled: true }, now).actions[0]?.args).toEqual({
    flags: { ecc_enabled: true, smt_enabled: false },
  })
})

test('code is a digest of the right length', () => {
  expect(fill('add_tdx_measurement', { digest: ` ${'AB'.repeat(48)} ` }).actions).toEqual([
    { name: 'add_tdx_measurement', args: { measurement: 'ab'.repeat(48) } },
  ])
  expect(fill('add_azure_cvm_host_data', { digest: 'ab'.repeat(48) }).errors.digest).toContain('64 hexadecimal')
  expect(fill('set_tdx_minimum_tcb_evaluation', { number: '17' }).actions[0]?.args).toEqual({ number: 17 })
  const grace = { tcb_date: '2025-05-14', until: '2027-01-31' }
  expect(fill('set_tdx_grace_period', grace).actions[0]?.args).toEqual(grace)
})

test('a retention has only the arguments that its form shows', () => {
  const args = (rule: string) => fill('set_retention', { rule, days: '30', up_to: '41' }).actions[0]?.args
  expect(['period', 'cut', 'stop'].map(args)).toEqual([
    { period_seconds: 2592000 },
    { period_seconds: 2592000, up_to: 41 },
    {},
  ])
  expect(fill('set_retention', { rule: 'cut', up_to: '2.41' }).actions).toEqual([])
  expect(fill('set_retention', { rule: 'period' }).actions).toEqual([])
})

test('a single deletion keeps the period in force, unless its field is emptied', () => {
  const cut = (period?: number, days?: string) =>
    fill('set_retention', { rule: 'cut', up_to: '41', days }, { period }).actions[0]?.args
  expect(cut(2592000)).toEqual({ period_seconds: 2592000, up_to: 41 })
  expect(cut(3600)).toEqual({ period_seconds: 86400, up_to: 41 })
  expect(cut(2592000, '')).toEqual({ up_to: 41 })
  expect(cut()).toEqual({ up_to: 41 })
  expect(cut(2592000, 'x')).toBeUndefined()
})
