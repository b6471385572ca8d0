// Package endpoint gives each network a permanent address for clients, and a second one for its read replicas.
//
// A [Provider] makes the addresses: [Proxies] with a TCP proxy in this process, the Kubernetes operator with
// Services. [Routing] decides to which nodes they lead. No endpoint sees private data: TLS ends in the nodes.
//
// Invariant: clients are led away from a node before it is retired.
//
// Goroutines: a proxy has one that accepts connections, and two for each connection. Close waits for them.
//
// Reading order: endpoint.go, routing.go, proxy.go.
package endpoint
