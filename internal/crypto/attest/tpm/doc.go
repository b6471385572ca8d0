// Package tpm is a small client of a TPM 2.0, and verifies its quotes. It reads and extends
// platform configuration registers (PCRs) of the SHA-256 bank, reads stored data, and asks for
// quotes. All passwords are empty. Source: Trusted Platform Module Library, parts 2 and 3.
//
// Responses and quotes are untrusted, and their size is limited. The package starts no goroutine.
// A Client is for one goroutine at a time.
//
// Reading order: client.go, quote.go, wire.go.
package tpm
