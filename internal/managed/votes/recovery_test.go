package votes

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

// The watcher restarts before each round.
func TestMembersAreCalledOnceForEachNeedOfEachCandidate(t *testing.T) {
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, store.Close()) })
	waits := func(candidate, need string, people bool) model.Status {
		return model.Status{Waiting: &model.Waiting{Candidate: candidate, For: need, People: people}}
	}
	stale := model.Status{Conditions: []model.Condition{{Type: model.ConditionAvailable, Reason: model.ReasonStale}}}
	for i, step := range []struct {
		status model.Status
		want   string
	}{
		{waits("a", model.WaitingForVotes, false), ""},
		{waits("a", model.WaitingForVotes, true), "began a votes"},
		{stale, ""},
		{waits("a", model.WaitingForVotes, true), ""},
		{waits("b", model.WaitingForVotes, true), "ended a votes began b votes"},
		{waits("b", model.WaitingForShares, true), "ended b votes began b shares"},
		{model.Status{}, "ended b shares"},
		{model.Status{}, ""},
	} {
		var told []string
		tell := func(note notify.Notification) error {
			id := strings.Split(note.ID, "-")
			told = append(told, note.State, id[2], id[3])
			return nil
		}
		w, err := New(t.Context(), Options{Document: store.Document("votes"), Calls: store.Document("recoveries"), Notify: tell})
		testkit.NoError(t, err)
		testkit.NoError(t, w.callMembers([]model.Network{{ID: model.NetworkID{Name: "bank"}, Status: step.status}}))
		if strings.Join(told, " ") != step.want {
			t.Errorf("round %d: got %q, want %q", i, told, step.want)
		}
	}
}
