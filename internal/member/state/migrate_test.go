package state

import (
	"bytes"
	"os"
	"testing"
	"time"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

// votingAs060 writes what 0.6.0 saves after votes to ban some code.
func votingAs060(t *testing.T, d Dir, seqno synod.SeqNo, measurements ...string) {
	t.Helper()
	a := &founding.Anchor{Version: 1, ServiceKey: anchoredKey, Hardware: true, Committed: synod.TxID{View: 2, SeqNo: seqno}}
	a.Tables.Members = a.Committed.String()
	var votes []*recovery.Vote
	for _, m := range measurements {
		votes = append(votes, recovery.VoteFor(m, []byte(`{"actions":[{"name":"remove_snp_measurement","args":{"measurement":"`+m+`"}}]}`), nil))
	}
	testkit.NoError(t, writeJSON(d.oldFile(oldAnchors, anchoredKey), a))
	testkit.NoError(t, writeJSON(d.oldFile(oldSeen, anchoredKey), map[string]any{"version": 1, "newest": a, "votes": votes}))
}

func TestWhat060WritesAfterTheMigrationCounts(t *testing.T) {
	d := In(t.TempDir())
	votingAs060(t, d, 10, "aa")
	old := testkit.Must(os.ReadFile(d.oldFile(oldSeen, anchoredKey)))
	testkit.NoError(t, d.Lift(t.Context(), anchoredKey, []string{"aa"}))
	testkit.NoError(t, d.update(t.Context(), anchoredKey, func(m *memory) { m.Votes = nil }))
	wantBans(t, d, anchoredKey, "")
	if len(testkit.Must(d.Seen(anchoredKey)).Votes) != 0 || !bytes.Equal(old, testkit.Must(os.ReadFile(d.oldFile(oldSeen, anchoredKey)))) {
		t.Error("the old file has brought a decided vote back, or has changed")
	}

	votingAs060(t, d, 20, "aa", "bb")
	shown := servicefile.Transactions{{TxID: synod.TxID{View: 2, SeqNo: 25}}}
	testkit.NoError(t, writeJSON(d.oldFile(oldShown, anchoredKey), map[string]any{"version": 1, "shown": shown}))
	for range 2 { // before and after the next change
		wantBans(t, d, anchoredKey, "bb")
		seen := testkit.Must(d.Seen(anchoredKey))
		if seen.Committed.SeqNo != 25 || seen.Anchor.Committed.SeqNo != 20 || seen.Baseline.Rules.Members != "2.10" {
			t.Errorf("got %+v, want 2.25, the later anchor, and the first rules", seen)
		}
		testkit.NoError(t, d.Migrate(t.Context(), anchoredKey))
		testkit.NoError(t, os.RemoveAll(d.Path(oldSeen)))
	}
}

func TestFailedMigrationLosesNothing(t *testing.T) {
	d := In(t.TempDir())
	votingAs060(t, d, 10, "aa")
	testkit.NoError(t, os.WriteFile(d.Path("services"), nil, 0o600))
	if d.Migrate(t.Context(), anchoredKey) == nil {
		t.Fatal("got no error for a directory that cannot be written")
	}
	wantBans(t, d, anchoredKey, "aa")
}

func TestFirstConnectionMigratesEachKey(t *testing.T) {
	n, d := newFakeNode(t), In(t.TempDir())
	votingAs060(t, d, 10, "aa")
	testkit.NoError(t, d.Follow(t.Context(), n.showing(history{size: 20}), nil))
	testkit.NoError(t, os.RemoveAll(d.Path(oldSeen)))
	wantBans(t, d, anchoredKey, "aa")
}

func TestKeeperIsOfAnOldReleaseUntilItPolls(t *testing.T) {
	d := In(t.TempDir())
	testkit.NoError(t, os.CopyFS(string(d), os.DirFS("../../cli/testdata/release-0.6.0/consortium/keeper-alice/synod")))
	key := d.keys()[0]
	testkit.Must(d.ImportBans(t.Context(), key, servicefile.New(key)))
	if !d.IsOfOldRelease(key) {
		t.Error("an import hides that the keeper is of 0.6.0")
	}
	seen := testkit.Must(d.Seen(key))
	testkit.NoError(t, d.SavePoll(t.Context(), seen.Anchor, nil, seen.At.Add(time.Second)))
	if d.IsOfOldRelease(key) {
		t.Error("a keeper of this release counts as old")
	}
}
