// Package tdx verifies quotes of Intel TDX, version 4, with github.com/google/go-tdx-guest. That
// library does not support version 5. Add a Verifier to the field Others of attest.Verifier.
//
// It is a package of its own because the library is large, and does not build for a browser.
// Verification uses no network: callers pass Intel's collateral. Without collateral for the
// CPU, only the signature and its chain are checked, the result says so, and no policy
// accepts the quote.
//
// All input is untrusted, and its size is limited. The package starts no goroutine, and its
// functions are safe for concurrent use.
package tdx
