// Package endpoint gives each network a permanent address for clients, and a second one for its read replicas.
//
// A [Provider] makes the addresses: [Proxies] with a TCP proxy in this process, the Kubernetes operator with
// Services. [Routing] decides to which nodes they lead. No endpoint sees private data: TLS ends in the nodes.
//
// With a [SharedPort], a proxy also gets the connections to the portal's port that ask for its network's name.
//
// Invariant: clients are led away from a node before it is retired.
//
// Goroutines: a proxy has one for each source of connections, and two for each connection. A shared port has one that
// accepts connections, and one for each until it is passed on. Close waits for them.
//
// Reading order: endpoint.go, routing.go, proxy.go, shared_port.go.
package endpoint
