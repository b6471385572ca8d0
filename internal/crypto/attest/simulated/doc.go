// Package simulated has TEEs without hardware: chips with SEV-SNP, CPUs with TDX and their
// collateral, and the firmware and TPM of Azure's confidential virtual machines. They sign under a
// root key of their own. Only tests and tools for tests may import it. No release binary links it, and a
// test of package attest checks this. So nothing that a service or a user configures can make a
// release binary trust a simulated chip.
//
// A Root issues the certificates of all. A verifier trusts it only if the Root is in the field
// Roots of snp.Verifier.
//
// It starts no goroutine. Root, Chip and TDXCPU may be used from several goroutines.
//
// Reading order: simulated.go, tdx.go, collateral.go, azure.go, tpm.go.
package simulated
