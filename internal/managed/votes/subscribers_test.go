package votes

import (
	"context"
	"log/slog"
	"maps"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

// TestSubscriptionsEndWithMemberOrNetwork delivers nothing.
func TestSubscriptionsEndWithMemberOrNetwork(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var state atomic.Value
	n, log := newNetwork(t, &state), slog.New(slog.DiscardHandler)
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	must(err)
	t.Cleanup(func() { _ = store.Close() })
	address := n.Status.Nodes[0].Address
	notifier, err := notify.New(t.Context(), notify.Options{Document: store.Document("notifications"), AllowedForMembers: []string{address}, Log: log})
	must(err)
	present := notify.Subscriber{Instance: n.Instance(), Network: "bank", Member: memberID}
	former := notify.Subscriber{Instance: n.Instance(), Network: "bank", Member: "former"}
	for _, s := range []notify.Subscriber{present, former, {Instance: "an earlier bank", Network: "bank", Member: memberID}} {
		_, err = notifier.Subscribe(t.Context(), s, notify.SubscriptionRequest{URL: "https://" + address})
		must(err)
	}
	w, err := New(t.Context(), Options{
		Document: store.Document("votes"), Calls: store.Document("recoveries"), Subscriptions: notifier, Log: log,
		Networks: func(context.Context, model.Filter) ([]model.Network, error) { return []model.Network{n}, nil },
	})
	must(err)
	defer w.closeExcept(nil)
	for _, step := range []struct {
		state string
		want  map[notify.Subscriber]bool
	}{
		{"", map[notify.Subscriber]bool{present: true, former: true}}, // the node fails
		{"Accepted", map[notify.Subscriber]bool{present: true}},
	} {
		state.Store(step.state)
		must(w.round(t.Context()))
		if got := notifier.Subscribers(); !maps.Equal(got, step.want) {
			t.Errorf("got %v, want %v", got, step.want)
		}
	}
}
