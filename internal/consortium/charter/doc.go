// Package charter compares a service with what its founders meant to found.
//
// The host writes the first node's configuration, so it can pair a member's certificate with an encryption key
// of its own, or add a member. A charter is made on the founder's side from the founder's input. Before a member
// activates, Check compares it with the digests in the founding statement, and with the present state.
//
// The package does no I/O, and also runs as WebAssembly: Check names the responses that it needs.
//
// Reading order: charter.go (the file), request.go (the charter of a managed network), wire.go and check.go,
// then first.go (the first transaction), present.go and members.go (the present state), and verdict.go.
// released.go accepts what a server of the last release founds for the same request.
package charter
