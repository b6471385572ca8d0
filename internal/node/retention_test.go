package node_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
)

func (s *service) retentionOf(r *running) *nodewire.Retention {
	s.t.Helper()
	var state nodewire.NodeState
	if err := json.Unmarshal([]byte(s.request(r, "GET", "/node/state", "").body), &state); err != nil {
		s.t.Fatal(err)
	}
	return state.Retention
}

// awaitRetention waits until a node's state passes a test, and returns it.
func (s *service) awaitRetention(r *running, what string, ok func(*nodewire.Retention) bool) (found *nodewire.Retention) {
	s.t.Helper()
	s.poll(what, func() error {
		found = s.retentionOf(r)
		if found == nil || !ok(found) {
			return fmt.Errorf("%+v", found)
		}
		return nil
	})
	return found
}

func (s *service) awaitErased(r *running, upTo synod.SeqNo) *nodewire.Retention {
	s.t.Helper()
	return s.awaitRetention(r, fmt.Sprint("the erasure up to ", upTo), func(now *nodewire.Retention) bool { return now.Erased >= upTo && now.Snapshot != "" })
}

func (s *service) voteForCut(upTo synod.SeqNo) {
	s.t.Helper()
	s.pass(client.Action{Name: "set_retention", Args: object{"up_to": upTo}})
}

// prunedOnDisk returns up to where the names of a node's ledger files say that they are pruned.
func (s *service) prunedOnDisk(r *running) (upTo synod.SeqNo) {
	for _, file := range s.files(r, "ledger") {
		name, _ := ledger.ParseName(file)
		upTo = max(upTo, name.Pruned)
	}
	return upTo
}

func checksOften(cfg object) { set(cfg, "20ms", "files_cleanup", "interval") }

func TestCutPrunesEveryNodeAndNewNodesStillJoin(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	s.put(s.primary(), 1, "lives on")
	s.snapshotAfter(s.primary(), func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	cut := s.put(s.primary(), 2, "the last to go").SeqNo
	s.put(s.primary(), 3, "stays")
	if got := s.retentionOf(s.primary()); got != nil {
		t.Fatalf("without a vote: %+v", got)
	}
	s.voteForCut(cut)
	for _, r := range s.nodes {
		state := s.awaitErased(r, cut)
		if state.Horizon != cut || s.prunedOnDisk(r) != cut || state.HorizonTime == 0 {
			t.Errorf("%+v, with the files %v; want all up to %d", state, s.files(r, "ledger"), cut)
		}
		for _, name := range s.committed(r) {
			if synod.SeqNo(seqnoOf(name)) < state.RecordedAt { //nolint:gosec // a small seqno
				t.Errorf("%s is left, although the horizon moved at %d", name, state.RecordedAt)
			}
		}
	}
	err := s.joinInVain(func(cfg object) { set(cfg, false, "command", "join", "fetch_recent_snapshot") })
	if !strings.Contains(err.Error(), "the ledger is pruned up to") {
		t.Errorf("a join without a snapshot: %v", err)
	}
	joined := s.join(func(cfg object) { delete(cfg["ledger"].(object), "fetch_missing_files") }) // the default fetches
	s.trust(joined)
	s.shows(joined, 1, "lives on")
	s.shows(joined, 2, "the last to go")
	s.whole(joined)
	s.awaitErased(joined, cut)
	if s.primary().Replica().Damaged() {
		t.Error("the primary takes its pruned files for damaged ones")
	}
	s.auditPasses(joined)
}

func TestVoteCannotCutWhatComesAfterIt(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	r := s.primary()
	before := s.put(r, 1, "before")
	s.voteForCut(1 << 40)
	after := s.put(r, 2, "after")
	if state := s.awaitErased(r, before.SeqNo); state.Horizon >= after.SeqNo || state.UpTo != state.Horizon {
		t.Errorf("%+v, but %d came after the vote", state, after.SeqNo)
	}
}

func TestPeriodMovesTheHorizonAgainAndAgain(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	s.pass(client.Action{Name: "set_retention", Args: object{"period_seconds": 1}})
	for i := range 2 {
		id := s.put(s.primary(), i, "ages")
		for _, r := range s.nodes {
			s.awaitErased(r, id.SeqNo)
		}
		s.shows(s.followers()[0], i, "ages")
	}
	s.auditPasses(s.primary())
}

func TestNodeThatWasAwayResumesBehindTheHorizon(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	away, g := s.joinBehindGate(t)
	s.put(away, 1, "before")
	s.shows(away, 1, "before")
	g.set(true)
	s.nodes = slices.DeleteFunc(s.nodes, func(r *running) bool { return r == away })
	s.Node = s.primary().Node
	cut := s.put(s.primary(), 2, "missed").SeqNo
	s.voteForCut(cut)
	for _, r := range s.nodes {
		s.awaitErased(r, cut)
	}
	g.set(false)
	s.shows(away, 2, "missed")
	s.shows(away, 1, "before")
	s.awaitErased(away, cut)
	if s.primary().Replica().Damaged() {
		t.Error("the primary takes its pruned files for damaged ones")
	}
}

// damageFile changes one byte in the middle of a file.
func damageFile(t *testing.T, path string) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	content[len(content)/2] ^= 1
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestDamagedBaseSnapshotIsReplaced(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2, checksOften, func(cfg object) { set(cfg, 1, "files_cleanup", "max_snapshots") })
	cut := s.put(s.primary(), 1, "only in the snapshot").SeqNo
	s.voteForCut(cut)
	follower := s.followers()[0]
	base := s.awaitErased(follower, cut).Snapshot
	path := filepath.Join(follower.dir, "snapshots", base)
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	damageFile(t, path)
	s.poll("the follower to fetch its snapshot again", func() error {
		if now, err := os.ReadFile(path); err != nil || !slices.Equal(now, good) {
			return fmt.Errorf("it differs (%v)", err)
		}
		return nil
	})

	primary := s.primary()
	base = s.awaitErased(primary, cut).Snapshot
	damageFile(t, filepath.Join(primary.dir, "snapshots", base))
	s.awaitRetention(primary, "a new snapshot", func(now *nodewire.Retention) bool { return now.Snapshot != "" && now.Snapshot != base })
}

// A file with a later name would otherwise make max_snapshots remove the only copy of the state.
func TestBaseSnapshotOutlastsAFalseNewerOne(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, checksOften, func(cfg object) { set(cfg, 1, "files_cleanup", "max_snapshots") })
	r := s.primary()
	cut := s.put(r, 1, "only in the snapshot").SeqNo
	s.voteForCut(cut)
	base := s.awaitErased(r, cut).Snapshot
	for _, name := range []string{"snapshot_900000_900001.committed", "snapshot_800000_800001.committed"} {
		if err := os.WriteFile(filepath.Join(r.dir, "snapshots", name), []byte("no snapshot"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s.logs(r, "snapshot_800000_800001.committed") // removed, so the cleanup has seen both
	if !slices.Contains(s.committed(r), base) {
		t.Errorf("%s is gone: %v", base, s.committed(r))
	}
}

func TestNodeWithoutASnapshotPrunesNothing(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	follower := s.join(func(cfg object) {
		set(cfg, false, "command", "join", "fetch_recent_snapshot")
		set(cfg, "1KB", "command", "join", "fetch_snapshot_max_size")
	})
	s.trust(follower)
	cut := s.put(s.primary(), 1, "old").SeqNo
	s.voteForCut(cut)
	s.awaitErased(s.primary(), cut)
	state := s.awaitRetention(follower, "the reason", func(now *nodewire.Retention) bool { return strings.Contains(now.Waiting, "fetch_snapshot_max_size") })
	if state.Erased != 0 || s.prunedOnDisk(follower) != 0 {
		t.Errorf("%+v, with the files %v", state, s.files(follower, "ledger"))
	}
}

func TestCopyInAReadOnlyDirectoryEndsTheClaimOfErasure(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	archive := t.TempDir()
	s := startNodes(t, 1, checksOften, func(cfg object) { set(cfg, archive, "snapshots", "read_only_directory") })
	r := s.primary()
	cut := s.put(r, 1, "old").SeqNo
	name := s.snapshotAfter(r, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	old, err := os.ReadFile(filepath.Join(r.dir, "snapshots", name))
	if err != nil {
		t.Fatal(err)
	}
	s.voteForCut(cut)
	s.awaitErased(r, cut)
	if err := os.WriteFile(filepath.Join(archive, name), old, 0o600); err != nil {
		t.Fatal(err)
	}
	s.awaitRetention(r, "the copy to be named", func(now *nodewire.Retention) bool {
		return now.Erased == 0 && len(now.Copies) == 1 && strings.HasSuffix(now.Copies[0], name)
	})
	if err := os.Remove(filepath.Join(archive, name)); err != nil {
		t.Fatal(err)
	}
	s.awaitErased(r, cut)
}

func TestPrunedServiceSurvivesRecoveriesInARow(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	cut := s.record(1, "only in the snapshot").SeqNo
	s.voteForCut(cut)
	base := s.awaitErased(s.nodes[0], cut).Snapshot
	s.record(2, "after it")
	saved, err := os.ReadFile(s.path("snapshots/" + base))
	if err != nil {
		t.Fatal(err)
	}

	s = s.recover(true)
	s.reopen()
	s.record(3, "after the first recovery")
	s.awaitRetention(s.nodes[0], "a snapshot of the new identity", func(now *nodewire.Retention) bool { return now.Snapshot != "" && now.Snapshot != base })
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	// The power was cut again before that snapshot was written.
	if err := os.RemoveAll(s.path("snapshots")); err != nil {
		t.Fatal(err)
	}
	s.write("previous.pem", s.ServiceCertificate())
	_ = os.Remove(s.path("node.pid"))
	if err := s.tryRecover(); err == nil || !strings.Contains(err.Error(), "only a snapshot has the state") {
		t.Fatalf("a recovery without a snapshot: %v", err)
	}
	s.write("snapshots/"+base, string(saved))

	s = s.recover(true)
	s.reopen()
	s.wantRecord(1, "only in the snapshot")
	s.wantRecord(2, "after it")
	s.wantRecord(3, "after the first recovery")
	next := s.record(4, "goes too").SeqNo
	s.voteForCut(next)
	s.awaitErased(s.nodes[0], next)
	s.auditPasses(s.nodes[0])
}
