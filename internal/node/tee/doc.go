// Package tee produces a node's hardware evidence. It finds the machine's TEE (AMD SEV-SNP, Intel
// TDX, or the TPM of an Azure confidential virtual machine), asks the firmware for reports, and
// adds the endorsements that a verifier needs: the certificates of the CPU and the endorsements of
// the utility VM, or Intel's collateral.
//
// Machine.Find looks for the firmware, in CCF's order (CCF: include/ccf/pal/platform.h,
// src/host/run.cpp, src/node/quote_endorsements_client.h). It contacts no server. A Guest
// contacts only the servers in attestation.snp_endorsements_servers and
// attestation.tdx_collateral_servers, and only if no file has what it needs.
//
// The package has no address of its own, and starts no goroutine. A Guest may be used from
// several goroutines; the firmware serves one at a time.
//
// Reading order: machine.go, tsm.go, guest.go, endorsements.go, table.go, servers.go,
// revocation.go, azure.go, tdx.go, intel.go.
package tee
