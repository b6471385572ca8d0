package monitor

import (
	"errors"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

func TestVotesThatStayHiddenStopAKeeper(t *testing.T) {
	before, now := observationAfter(founding.GroupMembers)
	s := &service{Config: Config{Keeper: &Keeper{}}}
	now.feedErr = errors.New("the ledger file is missing")
	var state State
	for attempt := range unreadMax {
		if s.retryFeed(&state.record, now) == nil {
			t.Fatalf("attempt %d: got no error, want another attempt", attempt)
		}
	}
	testkit.NoError(t, s.retryFeed(&state.record, now))
	s.compare(&state.record, before, now)
	if len(state.Blocking()) != 1 {
		t.Errorf("got %v, want one alert", state.Alerts)
	}
}
