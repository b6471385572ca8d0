package server

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/managed/model"
)

// failingStore has one healthy network, and can be read only once.
type failingStore struct {
	NetworkStore
	read  bool
	thaws chan struct{} // if it is set, later reads hang until it is closed
}

func (s *failingStore) Networks(context.Context, model.Filter) ([]model.Network, error) {
	if s.read && s.thaws != nil {
		<-s.thaws
	}
	if s.read {
		return nil, errors.New("disk I/O error")
	}
	s.read = true
	conditions := []model.Condition{{Type: model.ConditionAvailable, Status: "True"}}
	return []model.Network{{Status: model.Status{ObservedAt: time.Now(), Conditions: conditions}}}, nil
}

func TestAlertsAndPagesLearnOfAnUnreadableStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 55*time.Second)
		defer cancel()
		var stale []bool
		announced := 0
		alert := func(_ context.Context, all []model.Network, _ time.Time) { stale = append(stale, all[0].Stale()) }
		err := recentStore{&failingStore{}, ownFreshness()}.watch(ctx, alert, func(model.NetworkID) { announced++ })
		want := []bool{false, false, false, false, true}
		if err != nil || !slices.Equal(stale, want) || announced != 1 {
			t.Errorf("got %v, stale in each round %v, announced %d times; want %v, and once", err, stale, announced, want)
		}
	})
}

func TestAlertsGoOnWhileAReadOfTheStoreHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		store := &failingStore{thaws: make(chan struct{})}
		defer close(store.thaws)
		stale := false
		alert := func(_ context.Context, all []model.Network, _ time.Time) { stale = all[0].Stale() }
		err := recentStore{store, ownFreshness()}.watch(ctx, alert, func(model.NetworkID) {})
		if err != nil || !stale {
			t.Errorf("got %v, and the alerts know that the status is stale: %t", err, stale)
		}
	})
}
