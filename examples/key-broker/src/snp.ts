// A client of Confidential Containers sends an SEV-SNP report as the JSON of the Rust crate sev. This file writes
// its bytes again (AMD's document 56860, table 23). Nothing here is trusted: a mistake only breaks the signature.

type Tcb = Record<'fmc' | 'bootloader' | 'tee' | 'snp' | 'microcode', number | null>
type Version = Record<'build' | 'minor' | 'major', number>

const REPORT_SIZE = 1184
const TURIN = 0x1a

// Each table has the offsets of the fields of one type.
const bytes = { cpuid_fam_id: 0x188, cpuid_mod_id: 0x189, cpuid_step: 0x18a }
const words = { version: 0, guest_svn: 4, vmpl: 0x30, sig_algo: 0x34, key_info: 0x48 }
const longWords = { policy: 8, plat_info: 0x40, launch_mit_vector: 0x1f8, current_mit_vector: 0x200 }
const tcbs = { current_tcb: 0x38, reported_tcb: 0x180, committed_tcb: 0x1e0, launch_tcb: 0x1f0 }
const versions = { current: 0x1e8, committed: 0x1ec }
const arrays = {
  family_id: 0x10,
  image_id: 0x20,
  report_data: 0x50,
  measurement: 0x90,
  host_data: 0xc0,
  id_key_digest: 0xe0,
  author_key_digest: 0x110,
  report_id: 0x140,
  report_id_ma: 0x160,
  chip_id: 0x1a0,
}
const signature = { r: 0x2a0, s: 0x2e8 }

export type ReportFields = Record<keyof (typeof bytes & typeof words & typeof longWords), number | null> &
  Record<keyof typeof tcbs, Tcb> &
  Record<keyof typeof versions, Version> &
  Record<keyof typeof arrays, number[]> & { signature: Record<keyof typeof signature, number[]> }

const entries = <Name extends string>(offsets: Record<Name, number>) => Object.entries(offsets) as [Name, number][]

function tcbBytes({ fmc, bootloader, tee, snp, microcode }: Tcb, family: number | null): number[] {
  const parts =
    family === TURIN ? [fmc, bootloader, tee, snp, 0, 0, 0, microcode] : [bootloader, tee, 0, 0, 0, 0, snp, microcode]
  return parts.map(part => part ?? 0)
}

export function reportOf(fields: ReportFields): Uint8Array<ArrayBuffer> {
  const report = new Uint8Array(REPORT_SIZE)
  const view = new DataView(report.buffer)
  for (const [name, at] of entries(bytes)) view.setUint8(at, fields[name] ?? 0)
  for (const [name, at] of entries(words)) view.setUint32(at, fields[name] ?? 0, true)
  for (const [name, at] of entries(longWords)) view.setBigUint64(at, BigInt(fields[name] ?? 0), true)
  for (const [name, at] of entries(tcbs)) report.set(tcbBytes(fields[name], fields.cpuid_fam_id), at)
  for (const [name, at] of entries(versions))
    report.set([fields[name].build, fields[name].minor, fields[name].major], at)
  for (const [name, at] of entries(arrays)) report.set(fields[name], at)
  for (const [name, at] of entries(signature)) report.set(fields.signature[name], at)
  return report
}

/** AMD issues a certificate for each chip and TCB version. synod attest endorsements reads this name. */
export function certificateName(report: Uint8Array): string {
  const cpu = report.slice(bytes.cpuid_fam_id, bytes.cpuid_step + 1).toHex()
  const chip = report.slice(arrays.chip_id, arrays.chip_id + 64).toHex()
  const tcb = report
    .slice(tcbs.reported_tcb, tcbs.reported_tcb + 8)
    .reverse()
    .toHex()
  return `snp-${cpu}-${chip}-${tcb}`
}
