package endpoint

import (
	"context"
	"testing"
	"time"

	"synod/internal/lab/testkit/ports"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// movedEndpoint has another address than the one that the status has.
type movedEndpoint struct{ Endpoint }

func (movedEndpoint) Address() string                                { return "203.0.113.1:443" }
func (movedEndpoint) NamedAddress() string                           { return "" }
func (movedEndpoint) Route(...string)                                {}
func (movedEndpoint) Serves(context.Context, string, time.Time) bool { return true }

// Clients see the new address of an endpoint, for example that of a load balancer.
func TestStatusFollowsTheEndpointsAddress(t *testing.T) {
	r := &Routing{voters: movedEndpoint{}, Network: &model.Network{Status: model.Status{AppURI: "https://net1.group.svc:443"}}}
	o := &plan.Observed{Service: plan.Service{Known: true, Primary: "1", Certificate: "c"}, Nodes: []plan.NodeView{{Node: driver.Node{NodeID: "1", Alive: true, Address: "10.0.0.1:8000"}}}}
	r.Update(t.Context(), o)
	if r.Network.Status.AppURI != "https://203.0.113.1:443" || !o.EndpointServes {
		t.Errorf("%s, serves: %v", r.Network.Status.AppURI, o.EndpointServes)
	}
}

func TestReadersEndpointOutlastsItsLastReader(t *testing.T) {
	t.Parallel()
	e, err := openProxy(t.Context(), "127.0.0.1:0", "net.example", func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	o := provisiontest.Scene("0 Pvt", "1 r")
	o.Nodes[1].Reader = true
	r := &Routing{readers: e, Network: &model.Network{}}
	for _, runs := range []bool{true, false} {
		o.Nodes[1].Alive = runs
		r.updateReaders(t.Context(), &o)
		if open := r.readers != nil; open != runs {
			t.Errorf("the retired read replica runs: %t; the endpoint is open: got %t, want %t", runs, open, runs)
		}
	}
}

func TestNameIsAdvertisedOnceNodesHaveIt(t *testing.T) {
	t.Parallel()
	own := "https://" + ports.Address(t)
	network := &model.Network{Status: model.Status{AppURI: own}}
	// Each step is a start of the server.
	for _, step := range []struct {
		domain, certified, want, wantPort string
	}{
		{"a.example", "", own, ""},
		{"a.example", "a.example", "https://bank.a.example:8400", own},
		{"b.example", "a.example", "https://bank.a.example:8400", own},
		{"b.example", "b.example", "https://bank.b.example:8400", own},
		{"", "b.example", own, ""},
	} {
		shared := &SharedPort{Domain: step.domain, Port: "8400"}
		o := provisiontest.Scene("0 Pvt")
		o.Host = plan.Host{Name: "127.0.0.1", Chosen: shared.Hosts("bank")}
		o.Nodes[0].Address = ""
		o.Nodes[0].Hosts = append(hostsBelow(step.certified, "bank"), "127.0.0.1")
		o.Service.Certificate = ""
		r := &Routing{
			Provider: &Proxies{Bind: "127.0.0.1", Shared: shared}, Name: "bank", Lifetime: t.Context(), Lost: func() {},
			Network: network, StoreStatus: func(context.Context) error { return nil },
		}
		r.Update(t.Context(), &o)
		r.Close()
		if got := network.Status; !o.EndpointOpen || got.AppURI != step.want || got.PortURI != step.wantPort {
			t.Errorf("%+v: got %q and %q; open: %t %s", step, got.AppURI, got.PortURI, o.EndpointOpen, o.EndpointError)
		}
	}
}
