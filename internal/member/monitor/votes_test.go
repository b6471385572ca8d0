package monitor

import (
	"errors"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

func TestVotesThatStayHiddenStopAKeeper(t *testing.T) {
	before, now := observationAfter(founding.GroupMembers)
	now.byKeeper, now.feedErr = true, errors.New("the ledger file is missing")
	var state State
	for attempt := range unreadMax {
		if state.retryFeed(now) == nil {
			t.Fatalf("attempt %d: got no error, want another attempt", attempt)
		}
	}
	testkit.NoError(t, state.retryFeed(now))
	state.compare(before, now)
	if len(state.Blocking()) != 1 {
		t.Errorf("got %v, want one alert", state.Alerts)
	}
}
