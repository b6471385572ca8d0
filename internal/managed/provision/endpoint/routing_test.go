package provision

import (
	"context"
	"testing"
	"time"

	"synod/internal/managed/model"
)

// movedEndpoint has another address than the one that the status has.
type movedEndpoint struct{ Endpoint }

func (movedEndpoint) Address() string                                { return "203.0.113.1:443" }
func (movedEndpoint) Route(...string)                                {}
func (movedEndpoint) Serves(context.Context, string, time.Time) bool { return true }

// Clients see the new address of an endpoint, for example that of a load balancer.
func TestEndpointMoves(t *testing.T) {
	w := newWorker(&Manager{o: Options{Key: keyByName}}, model.NetworkID{Name: "net1"})
	w.endpoint, w.net.Status.AppURI = movedEndpoint{}, "https://net1.group.svc:443"
	w.seen = &Observed{Service: Service{Known: true, Primary: "1", Certificate: "c"}, Nodes: []NodeView{{Node: Node{NodeID: "1", Alive: true, Address: "10.0.0.1:8000"}}}}
	w.observeEndpoint(t.Context())
	if w.net.Status.AppURI != "https://203.0.113.1:443" || !w.seen.EndpointServes {
		t.Errorf("%s, serves: %v", w.net.Status.AppURI, w.seen.EndpointServes)
	}
}
