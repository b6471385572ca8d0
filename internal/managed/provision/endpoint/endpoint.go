package endpoint

import (
	"context"
	"time"
)

// Provider gives each network its permanent address for clients.
type Provider interface {
	// Open returns the endpoint of a network. before is the host:port that clients know, "" if the
	// network had no endpoint yet; the endpoint keeps it. The endpoint calls lost if a node refuses a
	// connection. It works until Close is called or ctx ends.
	Open(ctx context.Context, network, before string, lost func()) (Endpoint, error)
	// OpenReaders is Open for a second address, which leads to the network's read replicas. It spreads
	// connections over all nodes of its routes.
	OpenReaders(ctx context.Context, network, before string, lost func()) (Router, error)
}

// Endpoint is the permanent address of a network. It leads to a node, if possible to the primary.
type Endpoint interface {
	Router
	// Serves reports whether the endpoint leads to a node of the service with this certificate. now
	// is the time for the check of certificates.
	Serves(ctx context.Context, certificate string, now time.Time) bool
}

// Router is an address that leads to some nodes of a network.
type Router interface {
	// Address returns the host:port for clients. If it changes, the earlier one also works.
	Address() string
	// NamedAddress returns a second address, at a port that several networks share, or "". It may lack the port 443.
	// Clients can call it once all nodes have its name in their certificates.
	NamedAddress() string
	// Route sets the nodes for new connections by their addresses, the preferred one first.
	Route(addresses ...string)
	// Leave prepares for the end of a node that is no longer in the routes. The node ends its
	// connections itself, each with a response that says so.
	Leave(ctx context.Context, address string)
	// Drop ends the connections to a node that does not respond, so that clients do not wait for it.
	Drop(address string)
	// Close closes the endpoint and all connections.
	Close()
}
