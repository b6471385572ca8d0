// Package sha256hex returns SHA-256 digests in the form that IDs, policies and manifests have:
// 64 lower-case hex digits.
//
// The package starts no goroutine.
package sha256hex
