// Package login signs a person's command line in at the OpenID provider (the issuer) of a managed service.
//
// The managed service names the issuer, the client and the scopes, and may be hostile. So it gets only ID
// tokens, which soon expire. The access token, which other services may accept, is dropped. The refresh token
// goes only to the endpoints that the issuer named when the person signed in.
//
// What it is not: it verifies no token's signature. Tokens come from the issuer over TLS, and the managed
// service verifies them.
//
// Reading order: issuer.go, browser.go, device.go, session.go, store.go.
package login
