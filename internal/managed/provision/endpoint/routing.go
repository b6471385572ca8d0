package endpoint

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// missedMax is the number of consecutive requests without a response after which clients' connections to
// a node are closed.
const missedMax = 3

// Routing keeps the endpoints of one network open, and leads them to the nodes that serve. Only one
// goroutine uses it.
type Routing struct {
	Provider Provider
	// Name is the name of the network for Provider. The endpoints close when Lifetime ends. They call
	// Lost if a node refuses a connection.
	Name     string
	Lifetime context.Context
	Lost     func()
	// Network has the addresses of the endpoints in its status. Routing changes them, and calls
	// StoreStatus when an endpoint has opened.
	Network     *model.Network
	StoreStatus func(context.Context) error

	voters    Endpoint // nil if it is not open
	readers   Router   // leads to the read replicas; nil if it is not open
	routes    []string // the addresses that voters forwards to
	serving   string   // the certificate that voters was seen to serve
	openError string   // why voters is not open
}

// Update updates the routes, and checks that the endpoint serves the certificate that clients get from
// the identity service. It adds the state of the endpoints to o.
func (r *Routing) Update(ctx context.Context, o *plan.Observed) {
	if r.Network.Desired.RunningState == model.RunningPaused && !o.AnyAlive() {
		r.Close()
	}
	if r.voters == nil && o.Service.Known && r.Network.Status.AppURI != "" {
		_ = r.Open(ctx, o) // a later step retries and reports the error
	}
	o.EndpointError = r.openError
	if r.voters == nil || !o.Service.Known {
		return
	}
	r.route(o)
	follow(r.voters, o)
	status := &r.Network.Status
	advertise(r.voters, o.ServesHost() && isObserved(r.voters, o), &status.AppURI, &status.PortURI) // it may have got a load balancer or a name
	if r.serving != o.Service.Certificate && o.Service.Primary != "" && r.voters.Serves(ctx, o.Service.Certificate, o.Now) {
		r.serving = o.Service.Certificate
	}
	r.updateReaders(ctx, o)
	o.EndpointOpen = true
	o.EndpointServes = r.serving == o.Service.Certificate
}

// follow gives a proxy the server's host once the nodes have certificates for it.
func follow(router Router, o *plan.Observed) {
	e, ok := router.(*proxy)
	if ok && o.ServesHost() {
		e.moveTo(o.Host.Name)
	}
}

// isObserved reports whether o was checked for the router's name. On Kubernetes, the name can change at any time.
func isObserved(router Router, o *plan.Observed) bool {
	host, _, _ := strings.Cut(router.NamedAddress(), ":")
	return slices.Contains(o.Host.Chosen, host)
}

// advertise sets the address for clients. That is the router's name if the nodes' certificates have it, and
// portURI then keeps the address with the router's own port.
func advertise(router Router, certified bool, uri, portURI *string) {
	own, named := "https://"+router.Address(), router.NamedAddress()
	switch {
	case named != "" && certified:
		*uri, *portURI = "https://"+named, own
	case named != "" && *portURI != "": // the name stays while nodes are down, and an earlier one while they are replaced
		*portURI = own
	default:
		*uri, *portURI = own, ""
	}
}

// Open opens the network's endpoint at its earlier address, or at a new one if it had none.
func (r *Routing) Open(ctx context.Context, o *plan.Observed) error {
	if r.voters != nil {
		r.route(o)
		return nil
	}
	status := &r.Network.Status
	e, err := r.Provider.Open(r.Lifetime, r.Name, trimScheme(cmp.Or(status.PortURI, status.AppURI)), r.Lost)
	if err != nil {
		if status.MadeAt.IsZero() {
			status.AppURI, status.PortURI = "", "" // clients do not know the address yet, so the next attempt may use another
		}
		r.openError = err.Error()
		return err
	}
	r.voters, r.openError = e, ""
	// Store the address now: from here on, clients may use it.
	// The nodes of a new network have started with its name, even if they have not shown their certificates yet.
	isNew := status.AppURI == "" && len(o.WithoutHost()) == 0
	advertise(e, isNew, &status.AppURI, &status.PortURI)
	r.route(o)
	return r.StoreStatus(ctx)
}

// route leads the open endpoint to the primary, and then to the other voters.
func (r *Routing) route(o *plan.Observed) {
	var addresses []string
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary && n.Alive && n.Status != tables.NodeRetired {
			addresses = append(addresses, n.Address)
		}
	}
	for _, n := range o.Nodes {
		if n.Missed >= missedMax {
			r.voters.Drop(n.Address)
		}
		if n.Alive && !n.Silent && !n.Stalled && n.Status == tables.NodeTrusted && slices.Contains(o.Service.Voters, n.NodeID) && !slices.Contains(addresses, n.Address) {
			addresses = append(addresses, n.Address)
		}
	}
	if len(addresses) == 0 {
		addresses = append(addresses, o.PrimaryAddress())
	}
	r.setRoutes(without(addresses, ""))
}

func (r *Routing) setRoutes(addresses []string) {
	if !slices.Equal(r.routes, addresses) {
		r.routes = addresses
		r.voters.Route(addresses...)
	}
}

// updateReaders updates the routes of the read replicas' endpoint. It closes the endpoint when the last
// of them has left. A retired read replica responds to its clients until it stops.
func (r *Routing) updateReaders(ctx context.Context, o *plan.Observed) {
	stays := func(n plan.NodeView) bool {
		return n.Reader && (n.Status == tables.NodeTrusted || n.Status == tables.NodeRetired && n.Alive)
	}
	status := &r.Network.Status
	if r.Network.Desired.Readers == 0 && !slices.ContainsFunc(o.Nodes, stays) {
		r.closeReaders()
		status.ReadersURI, status.ReadersPortURI = "", ""
	}
	if status.ReadersURI != "" {
		_ = r.OpenReaders(ctx) // a later step retries and reports the error
	}
	if o.ReadersOpen = r.readers != nil; !o.ReadersOpen {
		return
	}
	follow(r.readers, o)
	advertise(r.readers, o.ServesHost(), &status.ReadersURI, &status.ReadersPortURI)
	r.readers.Route(o.ReaderAddresses()...)
	for _, n := range o.Nodes {
		if n.Reader && n.Missed >= missedMax {
			r.readers.Drop(n.Address)
		}
	}
}

// OpenReaders opens the read replicas' endpoint at its earlier address, or at a new one if it had none.
func (r *Routing) OpenReaders(ctx context.Context) error {
	if r.readers != nil {
		return nil
	}
	status := &r.Network.Status
	e, err := r.Provider.OpenReaders(r.Lifetime, r.Name, trimScheme(cmp.Or(status.ReadersPortURI, status.ReadersURI)), r.Lost)
	if err != nil {
		return err
	}
	r.readers = e
	advertise(e, false, &status.ReadersURI, &status.ReadersPortURI) // the next Update sees the certificates
	return r.StoreStatus(ctx)
}

// MoveClientsAway leads new connections to other nodes before a node is removed. After its removal,
// the node can no longer commit or forward writes, and its clients connect again.
func (r *Routing) MoveClientsAway(ctx context.Context, o *plan.Observed, id string) {
	i := slices.IndexFunc(o.Nodes, func(n plan.NodeView) bool { return n.NodeID == id && n.Alive && !n.Silent && n.Address != "" })
	if r.voters == nil || i < 0 {
		return
	}
	n := o.Nodes[i]
	switch others := without(r.routes, n.Address); {
	case n.Reader && r.readers != nil:
		r.readers.Route(without(o.ReaderAddresses(), n.Address)...)
		r.readers.Leave(ctx, n.Address)
	case !n.Reader && len(others) > 0:
		r.setRoutes(others)
		r.Leave(ctx, n)
	}
}

// Leave prepares the network's endpoint for the end of a node; see Router.Leave.
func (r *Routing) Leave(ctx context.Context, n plan.NodeView) {
	if r.voters != nil {
		r.voters.Leave(ctx, n.Address)
	}
}

// Close closes both endpoints. They can be opened again.
func (r *Routing) Close() {
	r.closeReaders()
	if r.voters != nil {
		r.voters.Close()
		r.voters, r.routes, r.serving = nil, nil, ""
	}
}

func (r *Routing) closeReaders() {
	if r.readers != nil {
		r.readers.Close()
		r.readers = nil
	}
}

func without(addresses []string, address string) []string {
	return slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { return a == address })
}

func trimScheme(uri string) string { return strings.TrimPrefix(uri, "https://") }
