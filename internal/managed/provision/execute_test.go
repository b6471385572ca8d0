package provision

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"testing"

	"synod/internal/managed/provision/endpoint"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

// recordedEndpoint is an endpoint, and its provider, that remembers its routes.
type recordedEndpoint struct {
	endpoint.Provider
	endpoint.Endpoint
	routes []string
}

func (e *recordedEndpoint) Open(context.Context, string, string, func()) (endpoint.Endpoint, error) {
	return e, nil
}
func (e *recordedEndpoint) Address() string               { return "net.example:443" }
func (e *recordedEndpoint) NamedAddress() string          { return "" }
func (e *recordedEndpoint) Route(addresses ...string)     { e.routes = addresses }
func (e *recordedEndpoint) Leave(context.Context, string) {}

// After its removal, a node can neither commit nor forward writes.
func TestClientsLeaveBeforeTheirNodeDoes(t *testing.T) {
	t.Parallel()
	w, e, o := newIdle(t, nil).alone(wanted(), nil), &recordedEndpoint{}, provisiontest.Scene("0 Pvt", "1 vt")
	for i := range o.Nodes {
		o.Nodes[i].Address, o.Service.Certificate = provisiontest.NewNode(t, http.NotFound)
	}
	w.routing.Provider, w.seen = e, &o
	primary, follower := o.Nodes[0].Address, o.Nodes[1].Address
	open := plan.Step{Kind: plan.StepEndpoint}
	if err := w.takeStep(t.Context(), open); err != nil || !slices.Equal(e.routes, []string{primary, follower}) {
		t.Errorf("at first: got %q and %v, want the primary %s, then %s", e.routes, err, primary, follower)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that nobody is asked to remove it
	if err := w.takeStep(ctx, plan.Step{Kind: plan.StepRetire, NodeID: "id0"}); !errors.Is(err, context.Canceled) || !slices.Equal(e.routes, []string{follower}) {
		t.Errorf("before the removal: got %q and %v, want only %s and a canceled request", e.routes, err, follower)
	}
	o.Nodes[0].Status = tables.NodeRetired
	if err := w.takeStep(t.Context(), open); err != nil || !slices.Equal(e.routes, []string{follower}) {
		t.Errorf("while the retired node is still the primary: got %q and %v, want only %s", e.routes, err, follower)
	}
}
