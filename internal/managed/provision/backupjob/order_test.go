package backupjob

import (
	"context"
	"errors"
	"io"
	"path"
	"testing"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// backUpWhenDue fails unless a backup is due. It makes it as the server does, restarts the server, and
// fails unless all is well again.
func (g *rig) backUpWhenDue() string {
	g.t.Helper()
	if !g.after(0).r.due(g.n) {
		g.t.Fatalf("no backup is due at %v", g.now)
	}
	name, about := nameAt(g.n, g.now), g.r.describeBackup(g.n)
	about.Scheduled = true
	made, err := g.r.create(g.t.Context(), g.n, g.st, name, about, nil, oneFile)
	g.must(err)
	g.r.recordBackup(g.n, recordOf(made.Manifest, ""))
	g.must(prune(g.t.Context(), g.st, g.n, name))
	g.shows("True Recent")
	g.r = New(g.r.o)
	g.after(0).shows("True Recent")
	all, err := g.r.List(g.t.Context(), "")
	g.must(err)
	if g.n.Status.LastBackup.Share != name || all[0].Share != name || g.r.due(g.n) {
		g.t.Fatalf("the status names %s and the list %s, want %s, and no further backup due", g.n.Status.LastBackup.Share, all[0].Share, name)
	}
	return name
}

func TestCorrectedClockLeavesTheNewestBackups(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	for wrong, corrected := range map[time.Duration]string{year: "Unknown NotChecked", -year: "False BackupOverdue"} {
		g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 2})
		g.backUpWhenDue()
		first := g.after(wrong).backUpWhenDue()
		second := g.after(time.Hour).backUpWhenDue()
		g.holds(first, second)
		g.after(-wrong).shows(corrected)
		if wrong > 0 && g.hasAgeMetric() {
			t.Error("a backup from the future has an age")
		}
		third := g.backUpWhenDue()
		g.holds(second, third)
		g.holds(third, g.after(time.Hour).backUpWhenDue())
		g.after(2 * time.Hour).shows("False BackupOverdue")
	}
}

func TestEndedContinuousBackupExpiresInTheTrueOrder(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Keep: 1, Continuous: true})
	g.after(24 * time.Hour).recoverService()
	ended := g.after(-24 * time.Hour).recoverService()
	growing := g.recoverService()
	g.must(prune(t.Context(), g.st, g.n, growing))
	g.holds(ended, growing)
}

// flakyManifests fails to read manifests, except that of one backup.
type flakyManifests struct {
	backupstore.Store
	except string
}

func (s flakyManifests) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if path.Base(key) == "manifest.json" && path.Dir(key) != s.except {
		return nil, errors.New("slow down")
	}
	return s.Store.Get(ctx, key)
}

// The backup that ends last may have the only copy of what a recovery has dropped.
func TestFailedReadsDoNotMakeABackupExpireEarly(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Keep: 1, Continuous: true})
	g.recoverService()
	g.recoverService()
	ended := g.recoverService()
	g.nextService()
	_, err := g.r.extendContinuous(t.Context(), g.n, flakyManifests{g.st, ended}, ended, commitPoint{seqno: 1})
	g.must(err)
	growing := g.recoverService()
	g.must(prune(t.Context(), g.st, g.n, growing))
	g.holds(ended, growing)
}

func TestNewBackupOutlastsThoseThatTheStoreDidNotSend(t *testing.T) {
	t.Parallel()
	for _, sendsOldest := range []bool{false, true} {
		g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 2})
		flaky := flakyManifests{Store: g.st}
		oldest := g.backUp().Name
		if sendsOldest {
			flaky.except = oldest
		}
		g.backUp()
		g.backUp()
		restarted := New(g.r.o)
		made := g.backUp(func(a *backup.About) { a.Number = restarted.numbering(t.Context(), flaky, g.n.ID, "") }).Name
		next := g.backUp().Name
		g.must(prune(t.Context(), g.st, g.n, next))
		_, err := backup.Read(t.Context(), g.st, made)
		if err != nil {
			t.Errorf("sendsOldest=%t: the last backup but one: %v", sendsOldest, err)
		}
	}
}

// Release 0.4.0 writes no number, also when a server has gone back to it for a while.
func TestBackupsWithoutANumberExpireInTheirTurn(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 2})
	unnumbered := func(a *backup.About) { a.Number = nil }
	g.backUp(unnumbered)
	first, between, last := g.backUp().Name, g.backUp(unnumbered).Name, g.backUp().Name
	g.must(prune(t.Context(), g.st, g.n, last))
	g.holds(first, between, last)
	next := g.backUp().Name
	g.must(prune(t.Context(), g.st, g.n, next))
	g.holds(last, next)
}
