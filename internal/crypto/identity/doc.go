// Package identity makes and reads keys, certificates and the IDs derived from them, as CCF
// does (CCF: src/crypto/openssl/key_pair.cpp, src/crypto/certs.h,
// python/utils/keygenerator.sh).
//
// The package stores no keys, reads no files and no clock, and makes no decisions about
// trust. Callers pass the time.
//
// Invariants: certificates have the same order of fields and extensions, the same critical
// flags and the same string types as CCF's, because CCF's verifiers compare and copy them.
// A validity period has at least one day and ends before the year 10000.
//
// The package starts no goroutine and is safe for concurrent use.
//
// Reading order: key.go, id.go, name.go, certificate.go, participant.go, time.go,
// digest.go, poller.go.
package identity
