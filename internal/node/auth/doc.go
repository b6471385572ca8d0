// Package auth authenticates requests. It applies an endpoint's policies to the TLS client
// certificate, the bearer token or the signed body, and reads the tables through the
// request's transaction.
//
// It does not authorize: the application decides which caller may do what. Policies are
// declared in synod/app. Certificate chains are not verified, because the tables pin the
// certificates themselves.
//
// Invariants:
//
//   - Every decision follows from the tables as the transaction reads them. A
//     [Cache] holds results of parsing, hashing and verifying, never a decision.
//   - Nothing that a client sends makes this package panic.
//   - Error texts are for the client and name no other identity.
//
// The package starts no goroutine. Authenticate may run in several
// goroutines at once, also with one Cache.
//
// Reading order: authenticate.go, cert.go, cose.go, jwt.go, jwtkey.go, jwtalg.go,
// issuer.go, cache.go.
package auth
