// Package oidc fetches the keys with which an OpenID provider signs tokens
// (OpenID Connect Discovery 1.0 §4, RFC 7517).
//
// Both requests use TLS, and the server's certificate must be in or under a bundle that
// members have chosen, or else under [PublicBundle]. The host's roots never count. Responses
// are limited in size. Package gov decides which keys are used.
// A [Schedule] decides when they are fetched.
package oidc
