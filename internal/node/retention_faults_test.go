package node_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"synod"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// joinUnableToFetch adds a node for which each snapshot is too large.
func (s *service) joinUnableToFetch() *running {
	s.t.Helper()
	r := s.join(func(cfg object) {
		set(cfg, false, "command", "join", "fetch_recent_snapshot")
		set(cfg, "1KB", "command", "join", "fetch_snapshot_max_size")
	})
	s.trust(r)
	return r
}

func TestCommittedFilesAndTheBaseSurviveTwoRecoveries(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	cut := s.record(1, "only in the snapshot").SeqNo
	s.voteForCut(cut)
	base := s.awaitErased(s.nodes[0], cut).Snapshot
	s = killed(s, s)[0]
	for _, path := range testkit.Must(filepath.Glob(s.path("ledger/*"))) {
		name, _ := ledger.ParseName(filepath.Base(path))
		if !name.Committed {
			testkit.NoError(t, os.RemoveAll(path))
		}
	}
	s.recoverHere()
	s.reopen()
	s.record(2, "after the first recovery")
	s = s.recoverFromOnly(base)
	s.reopen()
	s.wantRecord(1, "only in the snapshot")
	s.wantRecord(2, "after the first recovery")
}

// onEachPlatform has functions that open a service of one node.
var onEachPlatform = map[string]func(*testing.T) *service{
	"virtual":  func(t *testing.T) *service { s := startSealing(t); s.open(); return s },
	"hardware": func(t *testing.T) *service { return openOn(t, allowedGuest(t)) },
}

// The managed service opens a recovered service only when all its nodes have joined.
func TestNodesJoinASecondRecoveryFromTheSameBase(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, open := range onEachPlatform {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := open(t)
			cut := s.record(1, "only in the snapshot").SeqNo
			s.voteForCut(cut)
			base := s.awaitErased(s.nodes[0], cut).Snapshot
			s = s.recoverFromOnly(base)
			s.reopen()
			s.record(2, "after the first recovery")
			s = s.recoverFromOnly(base)
			s.wantNodeToJoinAndOpen(cut)
		})
	}
}

// wantNodeToJoinAndOpen adds a node to the second recovery of a service that is pruned up to cut, and opens the service.
func (s *service) wantNodeToJoinAndOpen(cut synod.SeqNo) {
	s.t.Helper()
	s.governed()
	joined := &service{t: s.t, app: s.app, dir: s.t.TempDir(), members: s.members, shares: s.shares, user: s.user, machine: s.machine}
	joined.write("service_cert.pem", s.ServiceCertificate())
	joined.joinAt(s)
	joined.governed()
	s.reopen()
	joined.awaitErased(joined.nodes[0], cut)
	joined.wantRecord(1, "only in the snapshot")
	joined.wantRecord(2, "after the first recovery")
}

// The first recovery writes its own entries in the place of the snapshot's evidence. Its founding statement is then
// the only record of the only copy of the state.
func TestUnrecordedSnapshotSurvivesFurtherRecoveries(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, open := range onEachPlatform {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := open(t)
			cut := s.record(1, "only in the snapshot").SeqNo
			s.voteForCut(cut)
			base := s.awaitErased(s.nodes[0], cut).Snapshot
			s = s.killedWithOnly(base)
			s.removeLedgerAfter(base)
			s.recoverHere()
			s.wantSnapshotRecorded(false)
			s.reopen()
			s.record(2, "after the first recovery")

			s = s.recoverFromOnly(base)
			s.wantSnapshotRecorded(true)
			s.reopen()
			s.record(3, "after the second recovery")

			s = s.recoverFromOnly(base)
			s.wantNodeToJoinAndOpen(cut)
			s.wantRecord(3, "after the second recovery")
		})
	}
}

// A resume keeps the service's key, so the snapshot's receipt is still valid. But the newest secret no longer opens it.
func TestUnrecordedSnapshotSurvivesASecondResume(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startSealing(t)
	s.open()
	s.allowSealing(true)
	early := t.TempDir()
	testkit.NoError(t, s.copyRunning(early, "sealed"))
	cut := s.record(1, "only in the snapshot").SeqNo
	s.voteForCut(cut)
	base := s.awaitErased(s.nodes[0], cut).Snapshot
	s = s.killedWithOnly(base)
	s.removeLedgerAfter(base)
	testkit.NoError(t, os.RemoveAll(s.path("sealed"))) // later ones may know that the evidence was committed
	testkit.NoError(t, os.Rename(filepath.Join(early, "sealed"), s.path("sealed")))
	s.launch(s.resumeCommand(), s.directories())
	s.wantSnapshotRecorded(false)
	<-s.Opened()
	s.record(2, "after the first resume")

	s = s.killedWithOnly(base)
	s.launch(s.resumeCommand(), s.directories())
	s.wantSnapshotRecorded(true)
	<-s.Opened()
	s.wantRecord(1, "only in the snapshot")
	s.wantRecord(2, "after the first resume")
}

// removeLedgerAfter leaves the ledger of a disk that had not got the evidence of a snapshot yet.
func (s *service) removeLedgerAfter(snapshot string) {
	s.t.Helper()
	at, _ := ledger.ParseSnapshotName(snapshot)
	for _, path := range testkit.Must(filepath.Glob(s.path("ledger/*"))) {
		name, _ := ledger.ParseName(filepath.Base(path))
		if name.Start > at.SeqNo {
			testkit.NoError(s.t, os.Remove(path))
		}
	}
}

// wantSnapshotRecorded checks what the founding statement tells members about the snapshot.
func (s *service) wantSnapshotRecorded(want bool) {
	s.t.Helper()
	s.governed()
	tx := s.Store().Begin()
	defer tx.Release()
	previous := testkit.Must(founding.Parse(testkit.Must(founding.Current(tx)).Statement)).Previous
	if previous.Snapshot == "" || previous.SnapshotRecorded != want {
		s.t.Fatalf("got the snapshot %q, recorded: %v, want one with %v", previous.Snapshot, previous.SnapshotRecorded, want)
	}
}

// recoverFromOnly is recover after a power cut that came before any later snapshot was written.
func (s *service) recoverFromOnly(snapshot string) *service {
	s.t.Helper()
	next := s.killedWithOnly(snapshot)
	next.recoverHere()
	return next
}

// killedWithOnly returns the files of a killed service, without its other snapshots.
func (s *service) killedWithOnly(snapshot string) *service {
	s.t.Helper()
	next := killed(s, s)[0]
	next.machine = s.machine
	for _, path := range testkit.Must(filepath.Glob(next.path("snapshots/*"))) {
		if filepath.Base(path) != snapshot {
			testkit.NoError(s.t, os.Remove(path))
		}
	}
	return next
}

// If a snapshot takes longer than the time between two moves, each one is complete only after the next move.
func TestSnapshotThatTheHorizonHasOvertakenStillServes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	primary, slow := s.primary(), s.joinUnableToFetch()
	first := s.put(primary, 1, "old").SeqNo
	s.voteForCut(first)
	name := s.awaitErased(primary, first).Snapshot
	content := testkit.Must(os.ReadFile(filepath.Join(primary.dir, "snapshots", name)))
	s.awaitRetention(slow, "the first wait", func(now *nodewire.Retention) bool { return now.Waiting != "" })
	second := s.put(primary, 2, "younger").SeqNo
	s.voteForCut(second)
	s.awaitRetention(slow, "the second move", func(now *nodewire.Retention) bool { return now.Horizon == second })

	testkit.NoError(t, os.WriteFile(filepath.Join(slow.dir, "snapshots", name), content, 0o600))
	state := s.awaitRetention(slow, "the first erasure", func(now *nodewire.Retention) bool { return now.Erased != 0 })
	if state.Erased != first || s.prunedOnDisk(slow) != first {
		t.Errorf("%+v, with the files %v; want all up to %d", state, s.files(slow, "ledger"), first)
	}
}

func TestWholeFilesFromAnotherNodeEndTheClaimOfErasure(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	s.joinUnableToFetch()
	cut := s.put(s.primary(), 1, "old").SeqNo
	s.voteForCut(cut)
	s.awaitErased(s.primary(), cut)
	joined := s.join(func(cfg object) {
		set(cfg, true, "ledger", "fetch_missing_files")
		set(cfg, "1h", "files_cleanup", "interval")
	})
	// A full disk keeps it from fetching until its first pass has ended.
	var full atomic.Bool
	full.Store(true)
	joined.Backfill().Space = func(string) (int64, int64, bool) { return 0, 1 << 30, full.Load() }
	s.trust(joined)
	s.awaitErased(joined, cut)
	full.Store(false)
	s.whole(joined)
	s.awaitErased(joined, cut)
	if s.prunedOnDisk(joined) != cut {
		t.Errorf("it claims the erasure up to %d, with the files %v", cut, s.files(joined, "ledger"))
	}
}

// An election can roll back the first rows of a long count, and then make the same node the primary again.
func TestCountsThatWereRolledBackAreWrittenAgain(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) { set(cfg, "1B", "ledger", "chunk_size") })
	r := s.primary()
	var lost atomic.Bool
	transact := r.Mover().Transact
	r.Mover().Transact = func(f func(*kv.Tx) error) error {
		if !lost.Swap(true) {
			return nil
		}
		return transact(f)
	}
	var cut synod.SeqNo
	for i := range 260 {
		cut = s.put(r, i, "ends a file").SeqNo
	}
	s.voteForCut(cut)
	s.awaitErased(r, cut)
	for _, file := range s.files(r, "ledger") {
		name, _ := ledger.ParseName(file)
		if name.Pruned != 0 && r.PublicRow(tables.KeptCounts, tables.SeqNoKey(name.Pruned)) == nil {
			t.Fatalf("%s has no count, so no new node can fetch it", file)
		}
	}
}

// Without retention, a follower stores no snapshot. All would fill their disks at the same time, and stop.
func TestFollowerFetchesNoSnapshotThatWouldFillItsDisk(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	follower := s.followers()[0]
	var free atomic.Int64
	free.Store(1000)
	follower.Backfill().Space = func(string) (int64, int64, bool) { return free.Load(), 1 << 30, true }
	cut := s.put(s.primary(), 1, "old").SeqNo
	s.voteForCut(cut)
	state := s.awaitRetention(follower, "an attempt", func(now *nodewire.Retention) bool {
		return now.Erased != 0 || strings.Contains(now.Waiting, "free space")
	})
	if state.Erased != 0 || slices.ContainsFunc(s.committed(follower), func(name string) bool { return synod.SeqNo(seqnoOf(name)) > cut }) { //nolint:gosec // a small seqno
		t.Fatalf("%+v, with the snapshots %v", state, s.committed(follower))
	}
	free.Store(1 << 29)
	s.awaitErased(follower, cut)
}
