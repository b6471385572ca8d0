import { app, beforeEach, describe, expect, test } from 'synod:test'
import { fromBase64url, sha256, toHex } from './bytes'
import { grants, type Workload } from './store'

const SECRET = 'bank/key/loans'
const [measurement, hostData] = ['5a'.repeat(48), '5a'.repeat(32)]
const digest = toHex(sha256(`SNP:${measurement}:${hostData}`))

// What members do by their votes, and a host by a recovery.
const workloads = () => ccf.kv['public:ccf.gov.key-broker.workloads']
function approve(changes: Partial<Workload> = {}): void {
  const tcbVersions = { '00a00f11': ccf.tcbHexToPolicy('00a00f11', 'db18000000000004') }
  const policy = { snp: { measurements: [measurement], hostData: { [hostData]: '' }, tcbVersions } }
  const code = { platform: 'SNP', measurement, hostData, digest, policy }
  const workload = { name: 'training', secrets: [SECRET], ...code, proposal: 'first', start: '2.1', ...changes }
  const permit = `workload/${workload.name}/${workload.proposal}`
  workloads().set(ccf.strToBuf(workload.name), ccf.jsonCompatibleToBuf({ ...workload, permit }))
  ccf.kv['public:ccf.gov.synod.permits'].set(ccf.strToBuf(permit), ccf.strToBuf('true'))
}
function start(txid: string): void {
  const info = ccf.jsonCompatibleToBuf({ current_service_create_txid: txid })
  ccf.kv['public:ccf.gov.service.info'].set(new ArrayBuffer(8), info)
}

// What people do.
const as = (organisation: string, role = 'owner') => ({ caller: { user: { id: 'ann', data: { organisation, role } } } })
const deposit = (body: unknown = 'the key', who = as('bank')) => app.put(`/secrets/${SECRET}`, { ...who, body })
const grant = (who = as('bank')) => app.put(`/secrets/${SECRET}/grants/${digest}`, who)
const releases = (who = as('bank')): { claim: string }[] => app.get('/releases', who).json().items

// What a workload does.
function ecKey(): object {
  const { crv, kty, x, y } = ccf.crypto.pubPemToJwk(ccf.crypto.generateEcdsaKeyPair('secp256r1').publicKey)
  return { alg: 'ECDH-ES+A256KW', crv, kty, x, y }
}
const nonceFor = (tee = 'sample'): string => app.post('/kbs/v0/auth', { body: { version: '0.4.0', tee } }).json().nonce
function attestation(machine: object = {}, key = ecKey(), nonce = nonceFor()) {
  const runtime = { nonce, 'tee-pubkey': key }
  const report_data = new Uint8Array(sha256(JSON.stringify({ 'additional-evidence': '', ...runtime }))).toBase64()
  return {
    'runtime-data': runtime,
    'tee-evidence': { primary_evidence: { report_data, machine }, additional_evidence: '' },
  }
}
const attest = (body: unknown = attestation()) => app.post('/kbs/v0/attest', { body })
const get = (token: string = attest().json().token, path = SECRET) =>
  app.get(`/kbs/v0/resource/${path}`, { headers: { authorization: `Bearer ${token}` } })

function refused(response: TestAnswer, check: string, found = ''): void {
  expect(response.json()).toEqual({ type: check, detail: expect.stringContaining(found) })
  expect([401, 403]).toContain(response.status)
}

beforeEach(() => {
  start('2.1')
  approve()
  deposit()
  grant()
})

describe('a release', () => {
  test('is encrypted, and its row has the claim', () => {
    const jwe = get().json()
    expect(ccf.bufToStr(fromBase64url(jwe.protected))).toMatch(
      /^\{"alg":"ECDH-ES\+A256KW","enc":"A256GCM","epk":\{"crv":.*"kty":.*"x":.*"y":/,
    )
    expect(fromBase64url(jwe.ciphertext).byteLength).toBe('the key'.length)
    get()
    const claims = releases().map(row => JSON.parse(row.claim))
    expect(claims).toMatchObject([1, 2].map(number => ({ number, secret: SECRET, digest, attested: { measurement } })))
  })

  test('takes each spelling of a path', () => {
    expect(get(undefined, 'bank/key/%6Coans').status).toBe(200)
    expect(app.put('/secrets/bank/key/%6Coans', { ...as('bank'), body: 'other' }).status).toBe(409)
  })

  test('takes the cookie too', () => {
    const cookie = `other=1; ${attest().headers['set-cookie'].split(';')[0]}`
    expect(app.get(`/kbs/v0/resource/${SECRET}`, { headers: { cookie } }).status).toBe(200)
  })

  test("needs the members' vote and the owner's grant", () => {
    refused(get(undefined, 'bank/key/other'), 'vote', 'bank/key/other')
    const token = attest().json().token
    expect(app.delete(`/secrets/${SECRET}/grants/${digest}`, as('bank')).status).toBe(204)
    refused(get(token), 'grant', digest)
    grant()
    workloads().delete(ccf.strToBuf('training'))
    refused(get(token), 'workload')
    refused(attest(), 'measurement')
    expect(releases()).toEqual([])
  })

  test('needs new evidence after a vote, and a new grant for other code', () => {
    const token = attest().json().token
    approve({ proposal: 'second' })
    refused(get(token), 'workload')
    expect(get().status).toBe(200)
    approve({ proposal: 'third', digest: 'of other code' })
    refused(get(), 'grant')
  })

  test('needs a new vote and a new grant after a recovery that nobody has signed', () => {
    const token = attest().json().token
    start('4.90')
    refused(attest(), 'workload', 'since the recovery')
    expect(grant().status).toBe(404)
    approve({ start: '4.90' })
    refused(get(token), 'token')
    refused(get(), 'grant', 'since the recovery')
    expect(app.get('/secrets', as('bank')).json().items[0].grants).toMatchObject([{ digest, inForce: false }])
    grant()
    expect(get().status).toBe(200)
  })

  test('needs a token that the broker has issued lately', () => {
    const token = attest().json().token
    const [header, , mac] = token.split('.')
    refused(get([header, attest().json().token.split('.')[1], mac].join('.')), 'token', 'has not issued')
    for (const longer of [`${token}.${mac}`, `${header}.${token}`]) refused(get(longer), 'token', 'has not issued')
    refused(get(nonceFor()), 'token', 'it is a nonce')
    refused(get('text'), 'token')
    refused(app.get(`/kbs/v0/resource/${SECRET}`), 'token')
    app.clock.advance('6m')
    refused(get(token), 'token', 'seconds, and the limit is 300')
    app.clock.advance('54m')
    refused(get(token), 'token', 'its age is 36') // 3600, and the seconds that this test has taken
  })
})

describe('evidence', () => {
  test('of another machine is refused with the value that was found', () => {
    refused(attest(attestation({ measurement: '01'.repeat(48) })), 'measurement', '01'.repeat(48))
    refused(attest(attestation({ hostData: '02'.repeat(32) })), 'host data', '02'.repeat(32))
    refused(attest(attestation({ tcb: 'db17000000000004' })), 'TCB version', 'db17000000000004')
    refused(attest(attestation({ platform: 'TDX' })), 'measurement', 'TDX')
    refused(attest(attestation({ debug: true })), 'guest policy', 'debug')
  })

  test('counts once, and only for its own key and nonce', () => {
    const sent = attestation()
    const reportData = Uint8Array.fromBase64(sent['tee-evidence'].primary_evidence.report_data).toHex()
    refused(
      attest({ ...sent, 'runtime-data': { ...sent['runtime-data'], 'tee-pubkey': ecKey() } }),
      'report data',
      reportData,
    )
    expect(attest(sent).status).toBe(200)
    refused(attest(sent), 'nonce', 'used before')
    refused(attest({ ...sent, 'runtime-data': { ...sent['runtime-data'], nonce: nonceFor() } }), 'report data')
  })

  test('is refused with a weak key, or with devices', () => {
    const { e, kty, n } = ccf.crypto.pubRsaPemToJwk(ccf.crypto.generateRsaKeyPair(1024).publicKey)
    refused(attest(attestation({}, { alg: 'RSA-OAEP-256', e, kty, n })), 'key', 'it has 1024 bits')
    refused(attest(attestation({}, { alg: 'RSA1_5', e, kty, n })), 'key', 'RSA1_5')
    refused(attest(attestation({}, { ...ecKey(), y: 'A'.repeat(43) })), 'key')
    const sent = attestation()
    refused(
      attest({ ...sent, 'tee-evidence': { ...sent['tee-evidence'], additional_evidence: 'nvidia' } }),
      'devices',
      'nvidia',
    )
  })

  test('cannot make the node fill an array of any length', () => {
    const names = `family_id image_id report_data measurement host_data id_key_digest author_key_digest report_id
      report_id_ma chip_id current_tcb reported_tcb committed_tcb launch_tcb current committed`.split(/\s+/)
    const attestation_report = { ...Object.fromEntries(names.map(name => [name, []])), signature: { r: [], s: [] } }
    const cert_chain = ['VCEK', 'ASK', 'ARK'].map(cert_type => ({ cert_type, data: { length: 1000 } }))
    const sent = attestation({}, ecKey(), nonceFor('snp'))
    const evidence = { primary_evidence: { attestation_report, cert_chain } }
    refused(attest({ ...sent, 'tee-evidence': evidence }), 'report', 'no array')
  })

  test('that is malformed gets a refusal', () => {
    refused(app.post('/kbs/v0/auth', { body: { version: '0.4.0', tee: 'constructor' } }), 'format', 'constructor')
    refused(app.post('/kbs/v0/auth', { body: { version: '0.1.0', tee: 'snp' } }), 'version', '0.1.0')
    refused(attest('no JSON'), 'request')
    refused(attest({}), 'nonce')
    for (const tee of ['snp', 'tdx']) refused(attest(attestation({}, ecKey(), nonceFor(tee))), 'report')
  })
})

describe('a user', () => {
  test("cannot touch another organisation's secret", () => {
    for (const who of [as('shop'), as('bank', 'auditor'), as('bank', 'runner')]) {
      const withdrawal = app.delete(`/secrets/${SECRET}/grants/${digest}`, who)
      const responses = [deposit('other', who), grant(who), withdrawal, app.delete(`/secrets/${SECRET}`, who)]
      expect(responses.map(response => response.status)).toEqual([403, 403, 403, 403])
    }
  })

  test("sees its own organisation's releases, or all as an auditor, and never a secret", () => {
    get()
    expect([as('bank'), as('shop'), as('shop', 'auditor')].map(who => releases(who).length)).toEqual([1, 0, 1])
    expect(app.get('/secrets', as('shop')).json().items).toEqual([])
    expect(Object.keys(app.get('/secrets', as('bank')).json().items[0])).toEqual(['secret', 'version', 'grants'])
  })

  test('has at most 1000 grants, and can repeat each', () => {
    const old = { organisation: 'bank', type: 'key', tag: 'old', user: 'ann', permit: 'grant/old', start: '2.1' }
    grants.putMany(Array.from({ length: 999 }, (_, i) => ({ ...old, digest: String(i), count: 1 })))
    const another = () => app.put(`/secrets/bank/key/sales/grants/${digest}`, as('bank'))
    app.put('/secrets/bank/key/sales', { ...as('bank'), body: 'the key' })
    expect([grant().status, another().status]).toEqual([200, 409])
    app.delete(`/secrets/${SECRET}/grants/${digest}`, as('bank'))
    expect(another().status).toBe(200)
  })

  test('replaces no secret by mistake, and a new one has no grants', () => {
    expect(deposit().status).toBe(409)
    expect(app.delete(`/secrets/${SECRET}`, as('bank')).status).toBe(204)
    expect([deposit('').status, deposit('x'.repeat(65537)).status, deposit().status]).toEqual([400, 400, 201])
    refused(get(), 'grant')
    expect(app.delete(`/secrets/${SECRET}/grants/${digest}`, as('bank')).status).toBe(404)
  })
})
