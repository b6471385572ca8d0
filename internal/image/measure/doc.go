// Package measure computes what hardware and firmware record when they start an image: the launch
// measurement of SEV-SNP (snp.go, with ovmf.go and vmsa.go), and the registers of a TPM and of Intel
// TDX (registers.go, with pe.go). All functions depend only on the bytes that they get.
//
// The package starts no goroutine.
package measure
