// Package tdx verifies quotes of Intel TDX, of version 4 and 5, with the standard library.
//
// Three links lead from Intel to a guest (a trust domain, TD):
//
//  1. Intel's root signs the certificate of the CPU's key (PCK), through an intermediate.
//  2. The PCK signs the report of the quoting enclave (QE), which binds the attestation key.
//  3. The attestation key signs the guest's report.
//
// Intel's collateral says which quoting enclaves are its own, which firmware is up to date, and
// which certificates are revoked. Callers pass it: verification uses no network. Without it, only
// the three links are checked, the result says so, and no policy accepts the quote. Sources: Intel
// TDX DCAP Quoting Library API, appendix 3; Intel's SGX-TDX-DCAP-QuoteVerificationLibrary.
//
// A node's endorsements are that collateral: "TDX", the byte 1, and five parts, each after its length
// in 4 bytes, little-endian. The parts are the responses with tcbInfo and enclaveIdentity (JSON), the
// certificate of their signer, and the revocation lists of the PCK's issuer and of the root (DER).
// None may be empty. Endorsements have at most 256 KB, and a quote 64 KB.
//
// All input is untrusted, and its size is limited. The package starts no goroutine, and its
// functions are safe for concurrent use.
//
// Reading order: verify.go, quote.go, pck.go, collateral.go, tcb.go, grace.go, outlook.go.
package tdx
