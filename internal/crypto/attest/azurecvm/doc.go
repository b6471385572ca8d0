// Package azurecvm collects and verifies the evidence of Azure's confidential virtual machines on
// AMD SEV-SNP.
//
// There, the SEV-SNP report is about Azure's firmware (the paravisor), which runs beside the
// operating system at VMPL 0 and has a virtual TPM. Four links lead from AMD to the node's key:
//
//  1. AMD's root signs the chip's certificate, which signs the report.
//  2. The report's data is the digest of the runtime claims, which name the TPM's attestation key.
//  3. This key signs a TPM quote over the platform configuration registers.
//  4. The quote's qualifying data is the digest of the node's report data.
//
// In version 2, which nodes make, the measurement covers Azure's firmware and the image, and the
// host data is the digest of the launch document. In version 1, the measurement is that of the
// firmware, and the host data is the quote's digest of all registers. Azure's firmware has to be
// trusted to run the TPM.
//
// Evidence of the format AZURE_CVM_SEV_SNP_v2 is a JSON object of at most 64 KB. It has exactly these
// members, with bytes in base64:
//
//	hclReport             the TPM's NV index with the SEV-SNP report and the runtime claims
//	tpmQuote              TPMS_ATTEST
//	tpmSignature          TPMT_SIGNATURE
//	reportData            64 bytes
//	pcrs                  an object with "2", "4", "9", "11", "12", "13" and "14", 32 bytes each
//	launchDocumentSha256  32 bytes
//
// Version 1 lacks the last two. The endorsements are the chip's certificates, as on SEV-SNP.
//
// All input is untrusted, and its size is limited. The package starts no goroutine, and its
// functions are safe for concurrent use.
//
// Reading order: azurecvm.go, hcl.go, registers.go, collect.go.
package azurecvm
