//go:build e2e

package managed

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// lastCommit asks a network's primary for its last committed entry.
func (w *world) lastCommit(name string) uint64 {
	w.t.Helper()
	status := w.network(name).Status
	c, err := client.Dial("https://"+primary(w.t, status.Nodes).Address, client.WithServiceCertificate([]byte(status.ServiceCertificate)))
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	var commit nodewire.Commit
	if _, err := c.Get(w.t.Context(), "/node/commit", &commit); err != nil {
		w.t.Fatal(err)
	}
	return uint64(commit.TransactionID.SeqNo)
}

// awaitBackup waits until the store has a backup for which ok is true, and BackupRecent is true.
func (w *world) awaitBackup(name, what string, ok func(model.BackupRecord) bool) model.BackupRecord {
	w.t.Helper()
	var all []model.BackupRecord
	w.eventually(30*time.Second, what, func() bool {
		var err error
		all, err = w.manager.Backups().List(w.t.Context(), "")
		return err == nil && slices.ContainsFunc(all, ok) && condition(w.network(name), model.ConditionBackupRecent) == "True"
	}, func() any { return []any{all, w.network(name).Condition(model.ConditionBackupRecent)} })
	return all[slices.IndexFunc(all, ok)]
}

// copiedWithinAMinute lets most of a minute pass, and returns the continuous backup that has all commits from before.
func (w *world) copiedWithinAMinute(name string) model.BackupRecord {
	w.t.Helper()
	committed := w.lastCommit(name)
	w.move(45 * time.Second)
	return w.awaitBackup(name, "the continuous backup has the last write", func(b model.BackupRecord) bool {
		return b.Continuous && b.Restorable() && b.Seqno >= committed
	})
}

// TestQuietNetworkLosesNoWrite makes one write after each event in a network's life, and finds all in a restore.
func TestQuietNetworkLosesNoWrite(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	d := desired(3, m)
	d.Backup.Continuous = true
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), time.Minute)
	w.user("net1", m).must("PUT", "/app/account/alice", "")
	deposit := func() { w.user("net1", m).must("POST", "/app/deposit/alice", `{"value":1}`) }

	w.signal("net1", primary(t, w.whole("net1", 3, time.Minute)), syscall.SIGKILL)
	w.healed(3)
	deposit()
	w.copiedWithinAMinute("net1")

	deposit()
	w.stop()
	w.start()
	before := w.copiedWithinAMinute("net1")

	w.kill(2, syscall.SIGKILL)
	w.unavailable(model.ReasonQuorumLost)
	w.succeed(w.operate("net1", model.KindRecover, struct{}{}), time.Minute)
	deposit()
	live := w.copiedWithinAMinute("net1")
	if live.Share != before.Share {
		t.Errorf("got the backup %s after the recovery, want %s to go on", live.Share, before.Share)
	}

	w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.Backup.Every, d.Backup.Keep = time.Hour, 1 }), time.Minute)
	w.succeed(w.operate("net1", model.KindBackup, model.BackupInput{Scheduled: true}), time.Minute)
	if all, err := w.manager.Backups().List(t.Context(), ""); err != nil || len(all) != 2 || all[1].Share != live.Share {
		t.Errorf("got %+v, %v, want the scheduled and the continuous backup", all, err)
	}

	deposit()
	w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.RunningState = model.RunningPaused }), time.Minute)
	if paused, committed := w.backup("net1"), w.network("net1").Status.CommittedSeqno; paused.Seqno != committed || committed <= live.Seqno {
		t.Errorf("the backup of the paused network ends at %d, want %d, which is after %d", paused.Seqno, committed, live.Seqno)
	}
	w.succeed(w.restore("copy", live.Share, desired(1, m)), time.Minute)
	if got := w.user("copy", m).must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":4}` {
		t.Errorf("got %s, want four deposits", got)
	}
}

// TestServerReplacesDamagedBackupsAndThenRests removes a file from a whole and from a continuous backup.
func TestServerReplacesDamagedBackupsAndThenRests(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := desired(1, newMember(t, false))
	d.Backup = model.BackupPolicy{Every: 24 * time.Hour, Continuous: true}
	w.succeed(put(t, w.store, "bank", model.KindCreate, d), time.Minute)
	committed := w.lastCommit("bank")
	whole, live := w.backup("bank"), w.copiedWithinAMinute("bank")
	if whole.Seqno < committed {
		t.Errorf("the backup ends at %d, but %d was committed before it", whole.Seqno, committed)
	}
	for _, dir := range []string{"_shared/*", live.Share} {
		// A continuous backup may also have a piece that its first file has replaced.
		files, err := filepath.Glob(filepath.Join(w.dir, "backups", dir, "ledger", "ledger_1-*"))
		if err != nil || len(files) == 0 {
			t.Fatalf("cannot find the first file in %s: %v", dir, err)
		}
		for _, file := range files {
			err = os.Remove(file)
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	w.move(20 * time.Second)
	for _, old := range []model.BackupRecord{whole, live} {
		w.awaitBackup("bank", old.Share+" is marked", func(b model.BackupRecord) bool { return b.Share == old.Share && b.Damage != "" })
		next := w.awaitBackup("bank", old.Share+" is replaced", func(b model.BackupRecord) bool { return b.Restorable() && b.Continuous == old.Continuous })
		running, err := w.store.RunningOperation(t.Context(), w.network("bank").ID)
		if err != nil {
			t.Fatal(err)
		}
		if running != nil { // the status shows a backup just before its operation ends
			w.succeed(running, time.Minute)
		}
		w.succeed(w.operate("bank", model.KindRehearse, model.RestoreInput{RestoreSource: model.RestoreSource{Share: next.Share}}), time.Minute)
	}

	// After a restart, the condition becomes true only by a new round. That must add no entry to an idle ledger.
	live = w.copiedWithinAMinute("bank")
	w.stop()
	w.move(time.Hour)
	restarted := w.now()
	w.start()
	w.eventually(30*time.Second, "the backups are measured again", func() bool {
		c := w.network("bank").Condition(model.ConditionBackupRecent)
		return c.Status == "True" && c.Since.After(restarted)
	}, func() any { return w.network("bank").Status.Conditions })
	if got := w.lastCommit("bank"); got != live.Seqno {
		t.Errorf("the idle ledger has grown from %d to %d", live.Seqno, got)
	}
}

// TestContinuousBackupEndsNoLedgerFile restores writes that are only in pieces of the open file, to three nodes.
func TestContinuousBackupEndsNoLedgerFile(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	d := desired(1, m)
	d.Backup.Continuous = true
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), time.Minute)
	w.user("net1", m).must("PUT", "/app/account/alice", "")
	live := w.copiedWithinAMinute("net1")
	files := func() []string {
		found, err := filepath.Glob(filepath.Join(w.dir, "networks", "*", "nodes", "*", "ledger", "ledger_*"))
		if err != nil || len(found) == 0 {
			t.Fatalf("got the ledger files %v, %v", found, err)
		}
		return found
	}
	before := files()
	for range 3 {
		w.user("net1", m).must("POST", "/app/deposit/alice", `{"value":1}`)
		live = w.copiedWithinAMinute("net1")
	}
	w.stop()
	w.start()
	after := w.copiedWithinAMinute("net1")
	if !slices.Equal(files(), before) || after.Share != live.Share {
		t.Errorf("got the files %v and the backup %s, want %v and %s", files(), after.Share, before, live.Share)
	}
	w.succeed(w.restore("copy", live.Share, desired(3, m)), time.Minute)
	if got := w.user("copy", m).must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":3}` {
		t.Errorf("got %s, want three deposits", got)
	}
}
