// Package attest makes and verifies attestation evidence: proof that a node runs certain
// code and holds a certain key. Evidence binds 32 bytes of report data, the SHA-256 of the
// node's public key.
//
// A Verifier checks evidence: the chain from the maker's root key to the signature, that the
// host cannot read the guest's memory, and, with a Policy, which code runs on which firmware.
// The policy of a service is in its tables. Sources: CCF: src/pal/quote_generation.h, src/pal/attestation.cpp,
// include/ccf/ds/quote_info.h.
//
// Packages snp, tdx and azurecvm verify the evidence of each platform, and package node/tee makes
// it. This package has two drivers. Virtual is for development, and its evidence proves nothing.
// Refusing makes no evidence; tests use it for a machine without the hardware. Verify
// uses the clock, but neither files nor the network.
//
// A driver also has a sealing key. It encrypts files for the next process that runs the
// same code on the same platform. The key of Virtual is for development only.
//
// The package starts no goroutine. Drivers and Verify are safe for concurrent use.
//
// Reading order: attest.go, verify.go, policy.go, virtual.go, refusing.go, seal.go, fresh.go.
package attest
