package monitor

import (
	"errors"
	"slices"
	"testing"

	"synod"
	"synod/internal/consortium/majority"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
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

// A poll reads the feed once, for all its readers. A higher limit on new nodes would not help with released ones.
func TestOnePassFitsTheFeedOfReleasedNodes(t *testing.T) {
	const releasedMapsMax = 32
	before, now := observationAfter(founding.GroupRequests)
	now.Anchor.Tables = founding.Digests{Constitution: "c", Members: "m", JoinPolicy: "j", Application: "a"}
	for group, names := range founding.RuleTables {
		now.watch.Written[group] = map[string]synod.SeqNo{}
		for _, name := range names {
			now.watch.Written[group][name] = 15
		}
	}
	keeper := sorted(slices.Concat(majority.Tables(), now.secrecyReader(before).Tables, now.newAcceptances(before).Tables))
	if len(keeper) > releasedMapsMax || !slices.Contains(keeper, tables.SealedResume) {
		t.Errorf("got %d tables, want at most %d, with those of secrecy: %v", len(keeper), releasedMapsMax, keeper)
	}
}
