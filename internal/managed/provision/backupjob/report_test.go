package backupjob

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"synod/internal/crypto/identity"
	"synod/internal/managed/alerts"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/telemetry"
)

// rig is a network whose ledger and backup store are directories. The test moves its clock and runs its tasks.
type rig struct {
	Store
	t   *testing.T
	r   *Runner
	n   model.Network
	st  *troubledStore
	dir string
	now time.Time
	ops []model.Operation
}

func (g *rig) Networks(context.Context, model.Filter) ([]model.Network, error) {
	return []model.Network{g.n}, nil
}

func (g *rig) Operations(context.Context, model.NetworkID, int) ([]model.Operation, error) {
	return slices.Clone(g.ops), nil
}

// troubledStore fails or hangs as trouble does, and refuses to delete the backup locked.
type troubledStore struct {
	backupstore.Store
	trouble func() error
	locked  string
}

func (s *troubledStore) Dirs(ctx context.Context) ([]string, error) {
	if s.trouble != nil {
		return nil, s.trouble()
	}
	return s.Store.Dirs(ctx)
}

func (s *troubledStore) Delete(ctx context.Context, key string) error {
	if strings.HasPrefix(key, s.locked+"/") {
		return errors.New("its retention has not ended")
	}
	return s.Store.Delete(ctx, key)
}

func newRig(t *testing.T, policy model.BackupPolicy) *rig {
	t.Helper()
	g := &rig{t: t, dir: t.TempDir(), now: time.Date(2026, 5, 8, 12, 0, 0, 0, time.UTC)}
	st, err := backupstore.OpenDir(g.dir)
	g.must(err)
	g.st = &troubledStore{Store: st}
	g.n = model.Network{ID: testID, CreatedAt: g.now, Desired: model.Desired{Backup: policy}}
	g.n.Status = model.Status{MadeAt: g.now, RunningState: model.RunningActive, ServiceStatus: "Open", ServiceCertificate: nodefiles.OpenService(t.Context(), oneFile.Ledgers[0])}
	g.r = New(Options{
		Store: g, Driver: &stopped{dir: oneFile.Ledgers[0]}, Key: keyByName, Scratch: t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return g.now }, Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": g.st}},
	})
	return g
}

func (g *rig) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *rig) newService() string {
	p, err := identity.NewMember("service", "", g.now)
	g.must(err)
	return p.CertPEM
}

// backUp makes a scheduled backup a minute later. It shares no file.
func (g *rig) backUp(changes ...func(*backup.About)) *backup.Manifest {
	g.t.Helper()
	g.now = g.now.Add(time.Minute)
	about := g.r.describeBackup(g.n)
	name := nameAt(g.n, g.now)
	about.Scheduled, about.Number = true, g.r.numbering(g.t.Context(), g.st, g.n.ID, name)
	for _, change := range changes {
		change(&about)
	}
	made, err := backup.Create(g.t.Context(), g.st, name, oneFile, about, nil, g.r.o.Scratch)
	g.must(err)
	return made.Manifest
}

func (g *rig) fileOf(m *backup.Manifest) string {
	return filepath.Join(g.dir, "_shared", m.Series, m.Files[0].Path)
}

// after lets time pass, and makes a survey.
func (g *rig) after(d time.Duration) *rig {
	g.now = g.now.Add(d)
	g.r.surveyStore(g.t.Context(), g.n)
	return g
}

// shows fails unless BackupRecent has a status and a reason.
func (g *rig) shows(want string) {
	g.t.Helper()
	g.r.Report(&g.n)
	if c := g.n.Condition(model.ConditionBackupRecent); c.Status+" "+c.Reason != want {
		g.t.Fatalf("got %+v, want %s", c, want)
	}
}

func (g *rig) listed(name string) model.BackupRecord {
	g.t.Helper()
	all, err := g.r.List(g.t.Context(), "")
	g.must(err)
	for _, b := range all {
		if b.Share == name {
			return b
		}
	}
	return model.BackupRecord{}
}

func (g *rig) hasAgeMetric() (found bool) {
	metrics := make(chan prometheus.Metric, 100)
	telemetry.CollectNetwork(metrics, nil, g.n, g.now)
	close(metrics)
	for m := range metrics {
		found = found || strings.Contains(m.Desc().String(), "synod_network_backup_age_seconds")
	}
	return found
}

func TestBackupRecentFollowsTheSchedule(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour})
	g.after(0).shows("False FirstBackupPending")
	g.after(firstWithin).shows("False NoBackup")
	if !g.r.due(g.n) {
		t.Error("the first backup is not due")
	}
	g.ops = []model.Operation{{Kind: model.KindUpdate, EndedAt: g.now}}
	if g.r.rested(t.Context(), g.n) || !g.after(scriptGap).r.rested(t.Context(), g.n) {
		t.Error("want the first backup only some time after a user's operation")
	}
	g.backUp()
	g.after(time.Hour).shows("True Recent")
	g.after(7 * time.Minute).shows("False BackupOverdue")
	second := g.backUp()
	g.after(0).shows("True Recent")
	g.r = New(g.r.o)
	g.shows("Unknown NotChecked")
	g.after(0).shows("True Recent")
	g.must(backup.Delete(t.Context(), g.st, second.Name))
	g.after(surveyEvery).shows("False BackupOverdue")
	g.n.Desired.Backup.Target = "store:none"
	if _, err := g.r.Backup(t.Context(), g.n, model.Operation{Input: []byte(`{"scheduled":true}`)}, nil); err == nil {
		t.Fatal("a backup without a store has succeeded")
	}
	g.shows("False BackupFailed")
	g.n.Desired.Backup = model.BackupPolicy{}
	g.shows(" ")
}

func TestDamagedBackupIsNeverTheNewest(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour})
	first, second := g.backUp(), g.backUp()
	g.after(0).shows("True Recent")
	g.must(os.Rename(g.fileOf(second), g.dir+"/away"))
	g.after(surveyEvery).shows("False BackupDamaged")
	if last := g.n.Status.LastBackup; last.Share != first.Name || !g.r.due(g.n) {
		t.Errorf("got %+v, want the first backup, and another one due", last)
	}
	g.must(os.Truncate(filepath.Join(g.dir, first.Name, "manifest.json"), 40))
	g.r = New(g.r.o)
	for _, name := range []string{first.Name, second.Name} {
		if b := g.listed(name); b.Damage == "" || b.Network != testID.ResourceID() {
			t.Errorf("after a restart: got %+v, want %s as a damaged backup of the network", b, name)
		}
	}
	g.after(surveyEvery).shows("False BackupDamaged")
	if last := g.n.Status.LastBackup; last != nil || g.hasAgeMetric() {
		t.Errorf("got %+v, want no last backup, and no age", last)
	}
	g.must(os.Rename(g.dir+"/away", g.fileOf(second)))
	_, err := g.r.Fetch(t.Context(), testID, model.RestoreSource{Share: second.Name})
	g.must(err)
	g.after(surveyEvery).shows("True Recent")
	if g.r.due(g.n) || !g.hasAgeMetric() {
		t.Error("after the repair, a backup is due, or there is no age")
	}
}

func TestOlderBackupsAreCheckedInTurn(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: time.Hour})
	all := []*backup.Manifest{g.backUp(), g.backUp(), g.backUp()}
	g.must(os.Remove(g.fileOf(all[0])))
	for range all {
		g.after(surveyEvery).shows("True Recent")
	}
	if g.listed(all[0].Name).Damage == "" || g.listed(all[1].Name).Damage != "" {
		t.Error("want only the oldest backup marked")
	}
}

func TestHungStoreIsUnknownAndRaisesTheAlert(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: 24 * time.Hour, Target: "store:default"})
	db, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	g.must(err)
	defer func() { g.must(db.Close()) }()
	var told []string
	rules, err := alerts.New(t.Context(), alerts.Options{
		Document: db.Document("alerts"), Log: g.r.o.Log,
		Latest: func(model.Network, time.Time) (model.Measurements, error) { return model.Measurements{}, nil },
		Notify: func(n notify.Notification) error {
			if strings.HasPrefix(n.ID, "SynodBackupOverdue") {
				told = append(told, n.State)
			}
			return nil
		},
	})
	g.must(err)
	notified := func(want int) {
		t.Helper()
		g.n.Status.Conditions[0].Rate(model.StateSucceeded)
		g.now = g.now.Add(11 * time.Minute)
		rules.Check(t.Context(), []model.Network{g.n}, g.now)
		if len(told) != want {
			t.Errorf("got the notifications %v, want %d", told, want)
		}
	}
	g.backUp()
	g.after(0).shows("True Recent")
	hangs := make(chan error)
	g.st.trouble = func() error {
		hangs <- nil
		return <-hangs
	}
	var surveying sync.WaitGroup
	surveying.Go(func() { g.r.surveyStore(t.Context(), g.n) })
	g.must(<-hangs)
	g.now = g.now.Add(surveyValid)
	g.shows("Unknown NotChecked")
	notified(1)
	hangs <- errors.New("timeout")
	surveying.Wait()
	g.shows("Unknown CheckFailed")
	g.st.trouble = nil
	g.after(0).shows("True Recent")
	notified(2)
}

func TestContinuousBackupIsRecentOnlyWhileItKeepsUp(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Continuous: true})
	g.after(0).shows("False NoBackup")
	g.r.copyContinuous(t.Context(), g.n)
	g.after(0).shows("Unknown NotChecked") // no node says what is committed
	continuous := *g.n.Status.LastBackup
	round := func(committed uint64) {
		g.n.Status.CommittedSeqno = committed
		_, err := g.r.extendContinuous(t.Context(), g.n, g.st, continuous.Share, commitPoint{committed, g.now})
		g.must(err)
	}
	round(continuous.Seqno)
	g.after(continuousPromise / 2).shows("True Recent")
	round(continuous.Seqno + 1) // the nodes do not end the file
	g.after(continuousPromise / 2).shows("False BackupBehind")
	round(continuous.Seqno)
	g.shows("True Recent")
	g.must(os.RemoveAll(filepath.Join(g.dir, continuous.Share, "ledger")))
	g.after(surveyEvery).shows("False BackupDamaged")
	g.r.copyContinuous(t.Context(), g.n)
	continuous = g.listed(continuous.Share + "-2")
	round(continuous.Seqno)
	g.after(0).shows("True Recent")
}

func TestRepeatedBackupsWaitLonger(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	for end := g.now.Add(time.Hour); g.now.Before(end); g.now = g.now.Add(scheduleEvery) {
		if g.r.rested(t.Context(), g.n) {
			g.ops = append(g.ops, model.Operation{Kind: model.KindBackup, RequestedBy: scheduler, StartedAt: g.now})
		}
	}
	if len(g.ops) != 11 {
		t.Errorf("got %d attempts in an hour, want 11", len(g.ops))
	}
}

func TestMissingDefaultStoreIsAFaultOnlyIfBackupsArePromised(t *testing.T) {
	t.Parallel()
	for what, tc := range map[string]struct {
		policy model.BackupPolicy
		store  string
		want   bool
	}{
		"a single backup":                  {model.BackupPolicy{}, "other", false},
		"the same with a default store":    {model.BackupPolicy{}, "default", true},
		"the same with a store of its own": {model.BackupPolicy{Target: "store:other"}, "other", true},
		"a schedule":                       {model.BackupPolicy{Every: time.Hour}, "other", true},
		"a continuous backup":              {model.BackupPolicy{Continuous: true}, "other", true},
	} {
		g := newRig(t, tc.policy)
		g.r.o.Stores.Named = map[string]backupstore.Store{tc.store: g.st}
		g.r.recordBackup(g.n, recordOf(g.backUp(), "store:"+tc.store))
		g.r.Report(&g.n)
		got := g.r.surveyDue(g.n)
		if got != tc.want {
			t.Errorf("%s: a survey is due: got %t, want %t", what, got, tc.want)
		}
	}
}

func TestNewNetworkIsBackedUpUnaskedAndToldOfItsStore(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.DefaultBackupPolicy())
	g.r.o.Stores.Named["default"] = g.st.Store
	g.r.o.Stores.Named["bucket"] = g.st // no directory, as far as the runner can tell
	g.r = New(g.r.o)
	g.shows("False FirstBackupPending")
	if g.n.Condition(model.ConditionBackupOffServer).Status != "False" {
		t.Errorf("got %+v, want a task", g.n.Status.Conditions)
	}
	if g.after(unhurriedFirstAfter-time.Second).r.due(g.n) || !g.after(time.Second).r.due(g.n) {
		t.Errorf("want the first backup after %v", unhurriedFirstAfter)
	}
	g.after(firstWithin).shows("False NoBackup")
	g.n.Desired.Backup.Target = "store:bucket"
	g.r.Report(&g.n)
	if c := g.n.Condition(model.ConditionBackupOffServer); c.Type != "" {
		t.Errorf("got %+v with another store", c)
	}
}

func TestNetworkWithoutAnyScheduleHasATask(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	for hasSchedule, want := range map[bool]string{false: "NoSchedule", true: ""} {
		g.r.o.HasSchedule = func(model.NetworkID) bool { return hasSchedule }
		g.r.Report(&g.n)
		got := g.n.Condition(model.ConditionBackupOffServer)
		if got.Reason != want {
			t.Errorf("got %+v, want the reason %q", got, want)
		}
	}
}
