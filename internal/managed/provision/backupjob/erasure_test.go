package backupjob

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/node/nodewire/erasure"
	"synod/internal/store/ledger/ledgertest"
)

func TestHistoryErasedNeverClaimsMoreThanIsKnown(t *testing.T) {
	t.Parallel()
	const promise = "in none of this network's backups on this server"
	cut := model.Retention{UpTo: 50, Horizon: 50, Erased: 50, ErasedTime: 5000}
	period := model.Retention{PeriodSeconds: 60, Horizon: 50, Erased: 50, ErasedTime: 5000}
	clean := search{read: time.Unix(1, 0), found: backup.Remains{Erased: backup.Erased{SeqNo: 50, Time: 5000}}}
	lagging, old, failed, partly := clean, clean, clean, clean
	lagging.found = backup.Remains{Erased: backup.Erased{SeqNo: 20, Time: 60}, Holder: "the backup b"}
	old.found = backup.Remains{Holder: "the backup b"}
	failed.failure = "no route"
	partly.elsewhere = []string{"another store"}
	for name, tt := range map[string]struct {
		voted    model.Retention
		found    search
		oldDisks bool
		want     string // status and reason
		promises bool
		says     string
	}{
		"all is gone":       {cut, clean, false, "True Erased", true, "50 (signed at 1970-01-01 01:23:20 UTC)"},
		"a period":          {period, lagging, false, "True Erased", true, "20 (signed at 1970-01-01 00:01:00 UTC)"},
		"an earlier cut":    {cut, lagging, false, "False InBackup", true, "Later ones may still be in the backup b"},
		"a whole backup":    {period, old, false, "False InBackup", false, "the backup b"},
		"old disks":         {cut, clean, true, "False OnKeptDisks", false, "disks"},
		"a store fails":     {cut, failed, false, "Unknown CheckFailed", false, "no route"},
		"no search yet":     {cut, search{}, false, "Unknown NotChecked", false, "not checked"},
		"another store":     {cut, partly, false, "Unknown Elsewhere", true, "They may still be in another store"},
		"a silent node":     {model.Retention{Horizon: 50, Silent: true, Obstacles: "Node 2."}, clean, false, "Unknown NotChecked", false, "Node 2."},
		"a node has a copy": {model.Retention{Horizon: 50, Obstacles: "Node 2."}, clean, false, "False OnNodes", false, "Node 2."},
		"only a vote":       {model.Retention{PeriodSeconds: 60}, search{}, false, "False NothingDue", false, "Nothing is erased"},
	} {
		c := historyErased(erasure.Rows, tt.voted, tt.found, tt.oldDisks)
		if c.Status+" "+c.Reason != tt.want || strings.Contains(c.Message, promise) != tt.promises || !strings.Contains(c.Message, tt.says) {
			t.Errorf("%s: got %+v, want %s with %q", name, c, tt.want, tt.says)
		}
	}
}

func TestSearchNamesABackupUntilItIsDeleted(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	m := g.backUp()
	shows := func(reason, text string) {
		t.Helper()
		if g.r.searchDue(g.n) {
			g.r.searchStores(t.Context(), g.n)
		}
		g.r.ReportErasure(&g.n, false)
		if c := g.n.Condition(model.ConditionHistoryErased); c.Reason != reason || !strings.Contains(c.Message, text) {
			t.Errorf("got %+v, want %s with %q", c, reason, text)
		}
	}
	shows("", "")
	g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
	shows("InBackup", m.Name)
	g.must(g.r.DeleteBackup(t.Context(), model.BackupRecord{Share: m.Name}))
	shows("Erased", "Rows deleted up to transaction 5")
	g.n.Desired.Kind = model.KindLedger
	shows("Erased", "Entries written up to transaction 5")
	g.st.trouble = func() error { return errors.New("no route") }
	g.now = g.now.Add(surveyEvery)
	shows("CheckFailed", "no route")
	g.n.Status.Retention = nil
	shows("", "")
}

// pruningDisk is the disk of a node that prunes its ledger.
type pruningDisk struct {
	stopped
	snapshots string
}

func (d *pruningDisk) Files(string, []int) nodefiles.Dirs {
	return nodefiles.Dirs{Ledgers: []string{d.dir}, Snapshots: []string{d.snapshots}}
}

// interruptedStore calls beforePut once, before it stores a pruned file.
type interruptedStore struct {
	backupstore.Store
	beforePut func()
}

func (s *interruptedStore) Put(ctx context.Context, key string, r io.ReaderAt, size int64) error {
	if strings.Contains(key, ".pruned_") && s.beforePut != nil {
		s.beforePut()
		s.beforePut = nil
	}
	return s.Store.Put(ctx, key, r, size)
}

func TestBackupOutlastsANodeThatPrunesMeanwhile(t *testing.T) {
	t.Parallel()
	const testdata, snapshot = "../../../store/ledger/testdata/", "snapshot_145_146.committed"
	g := newRig(t, model.BackupPolicy{})
	disk := &pruningDisk{stopped{dir: t.TempDir()}, t.TempDir()}
	g.must(os.CopyFS(disk.dir, os.DirFS(testdata+"ledger")))
	g.r.o.Driver = disk
	g.n.Status.ServiceCertificate = nodefiles.OpenService(t.Context(), disk.dir)
	g.run(g.operation())

	g.must(os.WriteFile(filepath.Join(disk.snapshots, snapshot), testkit.Must(os.ReadFile(testdata+"snapshots/"+snapshot)), 0o600))
	g.must(ledgertest.Prune(disk.dir, 40))
	g.n.Status.Retention = &model.Retention{Horizon: 40, Pruned: 40}
	g.st.Store = &interruptedStore{g.st.Store, func() { g.must(ledgertest.Prune(disk.dir, 100)) }}
	g.now = g.now.Add(time.Minute)
	m := testkit.Must(backup.Read(t.Context(), g.st, g.run(g.operation())))
	if m.Pruned != 100 || m.Erased.SeqNo != 40 {
		t.Errorf("got %+v, want the later files, and the erasure that the node has reported", m)
	}
	g.must(backup.WriteTar(t.Context(), g.st, m, io.Discard))
}

func TestAMovingHorizonRenewsTheContinuousBackupSeldom(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for name, tt := range map[string]struct {
		voted model.Retention
		age   time.Duration
		want  bool
	}{
		"a cut":                 {model.Retention{UpTo: 9, Horizon: 9, Pruned: 9}, 0, true},
		"not pruned yet":        {model.Retention{UpTo: 9, Horizon: 9, Pruned: 7}, day, false},
		"nothing new":           {model.Retention{PeriodSeconds: 60, Horizon: 5, Pruned: 5}, day, false},
		"a cut beside a period": {model.Retention{PeriodSeconds: 86400, UpTo: 8, Horizon: 9, Pruned: 9}, 0, true},
		"a short period":        {model.Retention{PeriodSeconds: 60, Horizon: 9, Pruned: 9}, 59 * time.Minute, false},
		"before a quarter":      {model.Retention{PeriodSeconds: 28 * 86400, Horizon: 9, Pruned: 9}, 6 * day, false},
		"after a quarter":       {model.Retention{PeriodSeconds: 28 * 86400, Horizon: 9, Pruned: 9}, 7 * day, true},
		"years":                 {model.Retention{PeriodSeconds: 3000 * 86400, Horizon: 9, Pruned: 9}, 30 * day, true},
	} {
		g := newRig(t, model.BackupPolicy{Continuous: true})
		g.n.Status.Retention = &tt.voted
		g.r.changeState(g.n.ID, func(s *backupState) {
			s.continuous = continuousState{record: model.BackupRecord{Share: "live"}, erased: 5, createdAt: g.now.Add(-tt.age)}
		})
		if got := g.r.renewalDue(g.n); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

// erasedNow makes a search, and returns the reason of HistoryErased.
func (g *rig) erasedNow() string {
	g.r.searchAgain()
	g.r.searchStores(g.t.Context(), g.n)
	g.r.ReportErasure(&g.n, false)
	return g.n.Condition(model.ConditionHistoryErased).Reason
}

func TestTemporaryFileOfAKilledBackupIsNamedOrRemoved(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	st := g.st.Store
	g.r.o.Stores.Named["default"] = st
	m := g.backUp()
	left := g.fileOf(m) + ".123.partial"
	g.must(os.WriteFile(left, []byte("a deleted row"), 0o600))
	g.must(backup.Delete(t.Context(), st, m.Name))
	if _, err := os.Stat(left); err == nil {
		t.Error("the file has outlasted the last backup of its series")
	}

	g.must(os.MkdirAll(filepath.Dir(left), 0o700))
	g.must(os.WriteFile(left, []byte("a deleted row"), 0o600))
	g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
	if got := g.erasedNow(); got != "InBackup" {
		t.Errorf("got %s while the file may be growing", got)
	}
	g.must(os.Chtimes(left, time.Time{}, time.Now().Add(-time.Hour)))
	got := g.erasedNow()
	if _, err := os.Stat(left); err == nil || got != "Erased" {
		t.Errorf("got %s and %v, want the abandoned file gone", got, err)
	}
}

func TestBackupOfADiscardedHistoryIsNotErased(t *testing.T) {
	t.Parallel()
	const testdata = "../../../store/ledger/testdata/"
	g := newRig(t, model.BackupPolicy{})
	const snapshot = "snapshot_145_146.committed"
	disk := &pruningDisk{stopped{dir: t.TempDir()}, t.TempDir()}
	g.must(os.WriteFile(filepath.Join(disk.snapshots, snapshot), testkit.Must(os.ReadFile(testdata+"snapshots/"+snapshot)), 0o600))
	g.must(os.CopyFS(disk.dir, os.DirFS(testdata+"ledger")))
	g.n.Status.ServiceCertificate = nodefiles.OpenService(t.Context(), disk.dir)
	g.must(ledgertest.Prune(disk.dir, 100))
	about := g.r.describeBackup(g.n)
	about.Erased.SeqNo = 100
	name := testkit.Must(backup.Append(t.Context(), g.st, nameAt(g.n, g.now), disk.Files("", nil), about)).Name

	earlier := g.n.Status.ServiceCertificate
	g.n.Status.ServiceCertificate = g.newService()
	g.n.Status.Retention = &model.Retention{UpTo: 60, Horizon: 60, Erased: 60, Origin: 500}
	for kept, want := range map[uint64]string{30: "InBackup", 60: "Erased"} {
		g.n.Status.PreviousIdentities = []model.Identity{{Certificate: earlier, KeptUpTo: kept}}
		if got := g.erasedNow(); got != want || g.n.Status.BlocksErasure(g.listed(name), nil) != (want == "InBackup") {
			t.Errorf("after a restore up to entry %d: got %s, want %s", kept, got, want)
		}
	}
}

// emptyBucket responds to a list of versions with a status.
func emptyBucket(t *testing.T, versions int) backupstore.Store {
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("versions") {
			w.WriteHeader(versions)
			return
		}
		_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
	}))
	t.Cleanup(bucket.Close)
	return testkit.Must(backupstore.Policy{S3: true}.Open("s3://K:S@bucket?region=r&endpoint=" + bucket.URL))
}

func TestDeletedCopyHoldsUpAnErasureWhileItsBucketMayHideObjects(t *testing.T) {
	t.Parallel()
	for versions, want := range map[int]string{http.StatusNotImplemented: "Erased", http.StatusForbidden: "Elsewhere"} {
		g := newRig(t, model.BackupPolicy{})
		g.r.o.Stores.Named["bucket"] = emptyBucket(t, versions)
		deleted := model.Deleted{Network: g.n}
		deleted.ID.Name = "copy"
		deleted.Desired.Backup.Target = "store:bucket"
		deleted.Status.Inherited = []string{model.ServiceKey(g.n.Status.ServiceCertificate)}
		deleted.Status.ServiceCertificate = g.newService()
		g.r.o.Deleted = func(context.Context) ([]model.Deleted, error) { return []model.Deleted{deleted}, nil }
		g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
		got := g.erasedNow()
		if got != want {
			t.Errorf("with %d for a list of versions: got %s, want %s", versions, got, want)
		}
	}
}

func TestStoreThatMayHideObjectsConcernsOnlyItsUsers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		versions     int // the status of a list of versions
		target, want string
	}{
		{http.StatusNotImplemented, "store:bucket", "Erased"},
		{http.StatusForbidden, "store:bucket", "MayBeHidden"},
		{http.StatusForbidden, "", "Erased"},
	} {
		g := newRig(t, model.BackupPolicy{Target: tt.target})
		g.r.o.Stores.Named["bucket"] = emptyBucket(t, tt.versions)
		g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
		if got := g.erasedNow(); got != tt.want {
			t.Errorf("%+v: got %+v", tt, g.n.Status.Conditions)
		}
	}
}

// The deleted network had a recovery after the backup from which it came back.
func TestLaterBackupOfADeletedNetworkBlocksTheErasureOfItsSuccessor(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	later := g.backUp()
	restored := model.Identity{Certificate: g.newService(), From: g.now, KeptUpTo: 3}
	deleted := model.Deleted{Network: g.n}
	g.r.o.Deleted = func(context.Context) ([]model.Deleted, error) { return []model.Deleted{deleted}, nil }
	g.n.Status.ServiceCertificate = g.newService()
	g.n.Status.PreviousIdentities = []model.Identity{restored}
	g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
	if got := g.erasedNow(); got != "Erased" {
		t.Errorf("got %s, although the networks share only their name", got)
	}

	deleted.Status.PreviousIdentities = []model.Identity{restored}
	got := g.erasedNow()
	if c := g.n.Condition(model.ConditionHistoryErased); got != "InBackup" || !strings.Contains(c.Message, later.Name) {
		t.Errorf("got %+v, want it to name %s", c, later.Name)
	}
	if !g.n.Status.BlocksErasure(g.listed(later.Name), []model.Deleted{deleted}) {
		t.Error("the list does not mark the backup that the status names")
	}
}

func TestDeletedCopyHoldsUpAnErasureWhileItHasABackup(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	source := model.Identity{Certificate: g.newService(), From: g.now}
	g.n.ID.Name = "copy"
	g.n.Status.Inherited = []string{model.ServiceKey(source.Certificate)}
	final, deleted := g.backUp(), model.Deleted{Network: g.n}
	g.r.o.Deleted = func(context.Context) ([]model.Deleted, error) { return []model.Deleted{deleted}, nil }
	g.n.ID = testID
	g.n.Status = model.Status{ServiceCertificate: source.Certificate, Retention: &model.Retention{Horizon: 5, Erased: 5}}
	got := g.erasedNow()
	if c := g.n.Condition(model.ConditionHistoryErased); got != "Elsewhere" || c.Status != "Unknown" || strings.Contains(c.Message, "copy") {
		t.Errorf("got %+v, want a doubt that does not name the copy", c)
	}
	g.must(backup.Delete(t.Context(), g.st, final.Name))
	g.r.o.Stores.Named["default"] = g.st.Store // only a plain directory shows its temporary files
	for _, left := range []string{g.fileOf(final), g.fileOf(final) + ".123.partial"} {
		g.must(os.MkdirAll(filepath.Dir(left), 0o700))
		g.must(os.WriteFile(left, []byte("a deleted row"), 0o600))
		if got := g.erasedNow(); got != "Elsewhere" {
			t.Errorf("got %s, although a killed backup of the copy has left %s", got, left)
		}
		g.must(os.Remove(left))
	}
	if got := g.erasedNow(); got != "Erased" {
		t.Errorf("got %s, although the copy has left nothing", got)
	}

	// On Kubernetes, volumes outlast their network.
	g.r.o.Deleted = nil
	g.r.o.LastRecords = func(context.Context) ([]model.Network, error) { return []model.Network{deleted.Network}, nil }
	for owner, want := range map[model.NetworkID]string{deleted.ID: "Elsewhere", {Name: "stranger"}: "Erased"} {
		g.r.o.Driver = keptVolumes{of: g.r.o.Key(owner)}
		if got := g.erasedNow(); got != want {
			t.Errorf("with kept volumes of %s: got %s, want %s", owner.Name, got, want)
		}
	}
}

type keptVolumes struct {
	driver.Retaining
	of string
}

func (k keptVolumes) HasOtherCopies(_ context.Context, network string) (bool, error) {
	return network == k.of, nil
}

func TestCopyHoldsUpAnErasureUnlessItHasErasedTheSameHistory(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	for _, tt := range []struct {
		forked, erased uint64
		reason         string
		want           bool
	}{
		{60, 0, "Erased", true},
		{30, 50, "Erased", true},
		{60, 50, "Erased", false},
		{60, 50, "Elsewhere", false},
		{60, 50, "OnKeptDisks", true},
		{60, 50, "InBackup", true},
	} {
		other := model.Network{ID: testID, Status: model.Status{
			ServiceCertificate: g.newService(), Retention: &model.Retention{Erased: tt.erased},
			PreviousIdentities: []model.Identity{{Certificate: g.n.Status.ServiceCertificate, KeptUpTo: tt.forked}},
			Conditions:         []model.Condition{{Type: model.ConditionHistoryErased, Reason: tt.reason}},
		}}
		got := testkit.Must(g.r.elsewhere(t.Context(), family{n: g.n, existing: []model.Network{other}}, nil, 50))
		if (len(got) > 0) != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestBackupInAnUnnamedStoreCountsUnlessItWasErased(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	other := backupstore.Dir(t.TempDir())
	g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
	for _, tt := range []struct {
		erased uint64
		want   string
	}{{5, "Erased"}, {4, "Elsewhere"}} {
		g.must(g.r.saveMade(t.Context(), g.n.ID, other, model.BackupRecord{Erased: tt.erased}))
		if got := g.erasedNow(); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}

func TestContinuousBackupInAFormerStoreHoldsUpAnErasure(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{})
	testkit.Must(g.r.extendContinuous(t.Context(), g.n, backupstore.Dir(t.TempDir()), "live", commitPoint{seqno: 1}))
	g.n.Status.Retention = &model.Retention{Horizon: 5, Erased: 5}
	if got := g.erasedNow(); got != "Elsewhere" {
		t.Errorf("got %s, although the server has copied the ledger to another store", got)
	}
}
