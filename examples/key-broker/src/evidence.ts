// Turns the evidence of a client of Confidential Containers into what the node verifies.
import { fromBase64url, toHex } from './bytes'
import { failed, reading } from './refusal'
import { certificateName, type ReportFields, reportOf } from './snp'
import { endorsements } from './store'

function stored(name: string): ArrayBuffer {
  const row = endorsements.get(name)
  if (!row) {
    const advice = `a runner fetches them with synod attest endorsements, and sends them with PUT /app/endorsements/${name}`
    throw failed('endorsements', `the broker has none for this CPU: ${advice}`)
  }
  return fromBase64url(row.base64url)
}

interface SnpEvidence {
  attestation_report: ReportFields
  cert_chain?: { cert_type: unknown; data: number[] }[] | null
}

function pemOf(data: number[]): string {
  // Anybody can send this, and {"length": 1e7} would keep the node busy for seconds.
  if (!Array.isArray(data)) throw new Error('a certificate is no array')
  const bytes = Uint8Array.from(data)
  if (bytes[0] === '-'.charCodeAt(0)) return `${ccf.bufToStr(bytes.buffer)}\n`
  return `-----BEGIN CERTIFICATE-----\n${bytes.toBase64()}\n-----END CERTIFICATE-----\n`
}

function snp({ attestation_report, cert_chain }: SnpEvidence): Evidence {
  const report = reportOf(attestation_report)
  const chain = ['VCEK', 'ASK', 'ARK'].flatMap(type => cert_chain?.find(entry => entry.cert_type === type) ?? [])
  // Many hosts give their guests no certificates.
  const certificates =
    chain.length === 3 ? ccf.strToBuf(chain.map(entry => pemOf(entry.data)).join('')) : stored(certificateName(report))
  return { format: 'SNP', report: report.buffer, endorsements: certificates }
}

/** The CPU's family follows this object identifier in its certificate. It only selects the collateral, which the node checks. */
const FAMILY = /2a864886f84d010d01040406([0-9a-f]{12})/

function tdx({ quote }: { quote: string }): Evidence {
  const report = Uint8Array.fromBase64(quote).buffer
  const certificate = /-----BEGIN CERTIFICATE-----([^-]+)-----END/.exec(ccf.bufToStr(report))
  const der = Uint8Array.fromBase64(certificate?.[1] ?? '').toHex()
  const family = FAMILY.exec(der)
  if (!family) throw failed('report', "the quote lacks the CPU's certificate")
  const authority = der.includes(toHex(ccf.strToBuf('Intel SGX PCK Processor CA'))) ? 'processor' : 'platform'
  return { format: 'TDX', report, endorsements: stored(`tdx-${family[1]}-${authority}`) }
}

/** A client without confidential hardware sends only its report data. Tests can add the fields of another simulated machine. */
function sample({ report_data, machine }: { report_data: string; machine?: object }): Evidence {
  const reportData = Uint8Array.fromBase64(report_data).toHex()
  const report = { measurement: '5a'.repeat(48), hostData: '5a'.repeat(32), ...machine, reportData }
  return { format: 'Simulated', report: ccf.jsonCompatibleToBuf(report) }
}

const readers: Record<string, (sent: never) => Evidence> = { snp, tdx, sample }

export function checkTee(tee: unknown): void {
  if (typeof tee !== 'string' || !Object.hasOwn(readers, tee)) {
    throw failed('format', `the TEE is ${JSON.stringify(tee)}, and the broker knows only snp and tdx`)
  }
}

export const evidenceOf = (tee: string, sent: unknown): Evidence => reading('report', () => readers[tee](sent as never))
