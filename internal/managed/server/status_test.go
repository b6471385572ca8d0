package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/managed/model"
)

// failingStore has one healthy network, and can be read only once.
type failingStore struct {
	NetworkStore
	read bool
}

func (s *failingStore) Networks(context.Context, model.Filter) ([]model.Network, error) {
	if s.read {
		return nil, errors.New("disk I/O error")
	}
	s.read = true
	conditions := []model.Condition{{Type: model.ConditionAvailable, Status: "True"}}
	return []model.Network{{Status: model.Status{ObservedAt: time.Now(), Conditions: conditions}}}, nil
}

func TestAlertsAndPagesLearnOfAnUnreadableStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alerted, announced := false, false
		check := &statusCheck{
			store:    recentStore{&failingStore{}, ownFreshness()},
			alert:    func(_ context.Context, all []model.Network, _ time.Time) { alerted = all[0].Stale() },
			announce: func(model.NetworkID) { announced = true },
		}
		for _, failed := range []bool{false, true} {
			_, err := check.networks(t.Context())
			if (err != nil) != failed || alerted != failed || announced != failed {
				t.Errorf("got %v, alerted %v, announced %v, want each to be %v", err, alerted, announced, failed)
			}
			time.Sleep(time.Minute)
		}
	})
}
