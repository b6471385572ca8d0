// Package caller is the HTTPS client of the portal's console. It runs as WebAssembly. A page can neither
// trust a service's certificate nor choose a client certificate. So this package speaks TLS itself, and the
// managed service only carries the encrypted bytes.
//
// Invariants:
//
//   - A request is sent only to a node that the given service has endorsed, and never twice.
//   - The package never has the user's key. The page signs the handshake.
//
// Goroutines: one for each call, which ends with it.
//
// Reading order: call.go, page.go.
package caller
