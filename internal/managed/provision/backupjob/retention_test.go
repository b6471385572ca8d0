package backupjob

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// nextService gives the network another service, as a recovery does.
func (g *rig) nextService() {
	s := &g.n.Status
	g.now = g.now.Add(time.Minute)
	s.PreviousIdentities = append(s.PreviousIdentities, model.Identity{Certificate: s.ServiceCertificate, From: s.MadeAt, Until: g.now})
	s.ServiceCertificate = g.newService()
}

// recoverService gives the network another service with a new continuous backup, as a recovery does that cuts the
// ledger. It returns the name of that backup.
func (g *rig) recoverService() string {
	g.nextService()
	name, err := continuousName(g.n)
	g.must(err)
	_, err = g.r.extendContinuous(g.t.Context(), g.n, g.st, name, commitPoint{})
	g.must(err)
	return name
}

// holds fails unless the store has exactly these backups.
func (g *rig) holds(want ...string) {
	g.t.Helper()
	got, err := namesOf(g.t.Context(), g.st, g.n.ID)
	slices.Sort(got)
	slices.Sort(want)
	if err != nil || !slices.Equal(got, want) {
		g.t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestRetentionCoversEarlierServicesAndNobodyElse(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 2, Continuous: true})
	untouched := []string{
		g.backUp(func(a *backup.About) { a.Scheduled = false }).Name,
		g.backUp(func(a *backup.About) { a.Service = g.newService() }).Name, // on another server
		g.backUp(func(a *backup.About) { a.Network = "/another/group" }).Name,
		g.backUp(func(a *backup.About) { a.Now, a.Number = g.n.CreatedAt.Add(-time.Hour), nil }).Name, // of a deleted network, by 0.2.0
	}
	before := g.backUp()
	ended := g.recoverService()
	untouched = append(untouched, g.recoverService())
	bad, good := g.backUp(), g.backUp()
	g.must(bad.Mark(t.Context(), g.st, backup.BadFile, errors.New("a file is missing")))
	g.must(prune(t.Context(), g.st, g.n, good.Name))
	g.holds(slices.Concat(untouched, []string{before.Name, ended, bad.Name, good.Name})...)
	last := g.backUp()
	g.must(prune(t.Context(), g.st, g.n, last.Name))
	g.holds(slices.Concat(untouched, []string{good.Name, last.Name})...)
	if _, err := os.Stat(g.fileOf(before)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want no shared file from before the recovery", err)
	}
}

func TestBackupsOfAnAttachedNetworkExpireOnlyWhileItsHistoryIsProven(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 1})
	first, last := g.backUp().Name, g.backUp().Name
	g.n.Desired.Attached = &model.Attachment{}
	for _, status := range []string{"Unknown", "False"} {
		g.n.Status.Conditions = []model.Condition{{Type: model.ConditionHistoryProven, Status: status}}
		g.must(prune(t.Context(), g.st, g.n, last))
		g.holds(first, last)
	}
	g.n.Status.Conditions[0].Status = "True"
	g.must(prune(t.Context(), g.st, g.n, last))
	g.holds(last)
}

// After a rollback, the owner deletes the network and attaches it again. A sealed resume has kept the service's key.
func TestBackupsOfAnEarlierAttachmentNeverExpire(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 1})
	earlier := g.backUp().Name
	g.n.CreatedAt = g.now.Add(time.Second)
	g.backUp()
	last := g.backUp().Name
	g.n.Desired.Attached = &model.Attachment{}
	g.n.Status.Conditions = []model.Condition{{Type: model.ConditionHistoryProven, Status: "True"}}
	g.must(prune(t.Context(), g.st, g.n, last))
	g.holds(earlier, last)
}

func TestBackupsFromBeforeAnAcceptedLossNeverExpire(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 1})
	earlier := g.backUp().Name
	g.n.Desired.LossAcceptedAt = g.now.Add(time.Second)
	g.backUp()
	last := g.backUp().Name
	g.n.Desired.Attached = &model.Attachment{}
	g.n.Status.Conditions = []model.Condition{{Type: model.ConditionHistoryProven, Status: "True"}}
	g.must(prune(t.Context(), g.st, g.n, last))
	g.holds(earlier, last)
}

func TestRetentionWithoutAScheduleWaitsForACompleteContinuousBackup(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Keep: 1, Continuous: true})
	oldest, ended, growing := g.recoverService(), g.recoverService(), g.recoverService()
	g.after(0).holds(oldest, ended, growing)
	_, err := g.r.extendContinuous(t.Context(), g.n, g.st, growing, commitPoint{1, g.now})
	g.must(err)
	g.after(0).holds(ended, growing)
}

// TestLockedBackupDoesNotStopPruning: a backup that cannot be deleted yet does not keep older ones.
func TestLockedBackupDoesNotStopPruning(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour, Keep: 1})
	g.backUp()
	g.st.locked = g.backUp().Name
	last := g.backUp().Name
	if err := prune(t.Context(), g.st, g.n, last); err == nil || err.Error() != "1 of 2 could not be deleted: its retention has not ended" {
		t.Errorf("got %v, want an error that counts 1 of 2 as retained", err)
	}
	g.holds(g.st.locked, last)
}
