package server

import (
	"context"
	"slices"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/history"
	"synod/internal/managed/model"
)

const (
	// firstStatusWait is how long a starting server holds requests back until it has observed its networks.
	firstStatusWait = 2 * time.Second
	firstStatusPoll = 50 * time.Millisecond
	// storeTimeout is how long the alerts wait for the store.
	storeTimeout = 2 * time.Second
)

// recentStore is the store from which the API, the portal, the metrics and the alerts read networks. Each
// status in it is recent, or says Unknown.
type recentStore struct {
	NetworkStore
	freshness func() model.Freshness
}

// ownFreshness returns the limits for networks that this process observes from now on.
func ownFreshness() func() model.Freshness {
	started := time.Now()
	return func() model.Freshness {
		// The start is computed from the monotonic clock, because the wall clock may have been set since.
		now := time.Now()
		return model.Freshness{MaxAge: model.StatusMaxAge, NotBefore: now.Add(-now.Sub(started))}
	}
}

func (s recentStore) apply(n model.Network) model.Network {
	n.Status = s.freshness().Apply(n.Status, time.Now())
	return n
}

// Networks implements NetworkStore.
func (s recentStore) Networks(ctx context.Context, filter model.Filter) ([]model.Network, error) {
	all, err := s.NetworkStore.Networks(ctx, filter)
	for i := range all {
		all[i] = s.apply(all[i])
	}
	return all, err
}

// Network implements NetworkStore.
func (s recentStore) Network(ctx context.Context, id model.NetworkID) (model.Network, error) {
	n, err := s.NetworkStore.Network(ctx, id)
	return s.apply(n), err
}

// NetworkNamed implements NetworkStore.
func (s recentStore) NetworkNamed(ctx context.Context, name string) (model.Network, error) {
	n, err := s.NetworkStore.NetworkNamed(ctx, name)
	return s.apply(n), err
}

// PutDesired implements NetworkStore.
func (s recentStore) PutDesired(ctx context.Context, n model.Network, cond model.Precondition, op *model.Operation) (model.Network, error) {
	n, err := s.NetworkStore.PutDesired(ctx, n, cond, op)
	return s.apply(n), err
}

// awaitFirstStatus waits briefly until all networks are observed. Otherwise a script that starts the
// server and asks at once would get Unknown for a healthy network.
func (s recentStore) awaitFirstStatus(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstStatusWait)
	defer cancel()
	for {
		all, err := s.Networks(ctx, model.Filter{})
		if err != nil || !slices.ContainsFunc(all, model.Network.Stale) {
			return
		}
		if err := ctxtime.Sleep(ctx, firstStatusPoll); err != nil {
			return
		}
	}
}

// watch checks the alerts until ctx ends. It is apart from the recording of metrics, which a hung disk stops. If the
// store cannot be read, it goes on with the last known statuses, which soon become Unknown.
func (s recentStore) watch(ctx context.Context, alert func(context.Context, []model.Network, time.Time), announce func(model.NetworkID)) error {
	var last []model.Network
	var reads model.BoundedCalls[[]model.Network]
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(history.Step):
		}
		stored, err := reads.Run(storeTimeout, func() ([]model.Network, error) { return s.NetworkStore.Networks(ctx, model.Filter{}) })
		if err == nil {
			last = stored
		}
		var all []model.Network
		for _, n := range last {
			n = s.apply(n)
			if n.Stale() {
				announce(n.ID) // no write tells the portal's open pages that a status has aged
			}
			all = append(all, n)
		}
		if err == nil || len(all) > 0 { // an empty list would end all alerts
			alert(ctx, all, time.Now())
		}
	}
}
