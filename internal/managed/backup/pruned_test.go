package backup

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
)

// pruningNode has CCF's ledger up to entry 155, and true snapshots.
type pruningNode struct {
	nodefiles.Dirs
	t     *testing.T
	about About
}

const (
	earlySnapshot   = "snapshot_20_21.committed"
	lateSnapshot    = "snapshot_145_146.committed"
	unprovedAtEnd   = "snapshot_155_156.committed"
	testdataOfStore = "../../store/ledger/testdata"
)

func newPruningNode(t *testing.T) *pruningNode {
	t.Helper()
	n := &pruningNode{t: t, Dirs: nodefiles.Dirs{Ledgers: []string{t.TempDir()}, Snapshots: []string{t.TempDir()}}, about: about}
	testkit.NoError(t, os.CopyFS(n.Ledgers[0], os.DirFS(testdataOfStore+"/ledger")))
	n.about.Verification = Options{WithoutKey: true, Sparse: true}
	n.about.Service = nodefiles.OpenService(t.Context(), n.Ledgers[0])
	n.has(earlySnapshot)
	return n
}

// has replaces the node's snapshots.
func (n *pruningNode) has(snapshots ...string) {
	testkit.NoError(n.t, errors.Join(os.RemoveAll(n.Snapshots[0]), os.Mkdir(n.Snapshots[0], 0o700)))
	for _, name := range snapshots {
		text := testkit.Must(os.ReadFile(filepath.Join(testdataOfStore, "snapshots", name)))
		testkit.NoError(n.t, os.WriteFile(filepath.Join(n.Snapshots[0], name), text, 0o600))
	}
}

func (n *pruningNode) prune(upTo synod.SeqNo) {
	testkit.NoError(n.t, ledgertest.Prune(n.Ledgers[0], upTo))
	n.has(lateSnapshot)
	n.about.Horizon = upTo
	n.about.Erased = Erased{SeqNo: upTo, Time: 1000 + int64(upTo)} //nolint:gosec // small
}

func (n *pruningNode) create(st backupstore.Store, name string, from *Created) (*Created, error) {
	var base *Base
	if from != nil {
		base = &from.Base
	}
	return Create(n.t.Context(), st, name, n, n.about, base, n.t.TempDir())
}

func (n *pruningNode) change(file string, edit func([]byte) []byte) {
	testkit.NoError(n.t, os.WriteFile(file, edit(testkit.Must(os.ReadFile(file))), 0o600))
}

func flipMiddle(b []byte) []byte {
	b[len(b)/2] ^= 1
	return b
}

func (n *pruningNode) wantRemains(st backupstore.Store, erased synod.SeqNo, holder string) {
	n.t.Helper()
	owner := Owner{Network: about.Network, Named: func(string) bool { return true }}
	owner.Shared = func(string) (synod.SeqNo, bool) { return n.about.Erased.SeqNo, true }
	got, err := Erase(n.t.Context(), st, owner, n.about.Erased)
	if err != nil || got.Erased.SeqNo != erased || !strings.Contains(got.Holder, holder) || (holder == "") != (got.Holder == "") {
		n.t.Errorf("got %+v, %v, want erased up to %d, and the holder %q", got, err, erased, holder)
	}
}

func TestPrunedFilesReplaceSharedOnesAndTheOldOnesGoWithTheirLastBackup(t *testing.T) {
	t.Parallel()
	n, st := newPruningNode(t), newMemory()
	first := testkit.Must(n.create(st, "first", nil))
	n.prune(40)
	second := testkit.Must(n.create(st, "second", first))
	n.prune(100)
	third := testkit.Must(n.create(st, "third", second))
	if m := third.Manifest; m.Series != first.Manifest.Series || m.Erased != n.about.Erased || m.Format != prunedFormat || first.Manifest.Format != wholeFormat {
		t.Errorf("got %+v after %+v, want the same series, and a later format only with pruned files", m, first.Manifest)
	}
	if third.Stamps == "" || third.ReadAt != first.ReadAt || third.AddedBytes >= third.Check.Bytes/2 {
		t.Errorf("got %+v, want that only the pruned files are copied and read", third)
	}

	n.wantRemains(st, 0, "the backup first")
	mustDelete(t, st, "first")
	intact(t, st, "second", "third")
	if left := slices.Concat(st.keys("ledger_31-59.committed"), st.keys(earlySnapshot)); len(left) > 0 {
		t.Errorf("left of the first backup: %v", left)
	}
	n.wantRemains(st, 40, "the backup second")

	// A running backup may have begun with the files of the deleted one.
	running := claim{third.Manifest.Series, "running"}
	testkit.NoError(t, running.put(t.Context(), st))
	mustDelete(t, st, "second")
	n.wantRemains(st, 40, "ledger_31-59.pruned_40")
	testkit.NoError(t, st.Delete(t.Context(), running.key()))
	n.wantRemains(st, 100, "")
	intact(t, st, "third")
}

func TestBucketKeepsADeletedBackupAsAnEarlierVersion(t *testing.T) {
	t.Parallel()
	for _, versioning := range []gofakes3.VersioningStatus{gofakes3.VersioningNone, gofakes3.VersioningEnabled} {
		backend := s3mem.New()
		testkit.NoError(t, backend.CreateBucket("networks"))
		if versioning == gofakes3.VersioningEnabled {
			testkit.NoError(t, backend.SetVersioningConfiguration("networks", gofakes3.VersioningConfiguration{Status: versioning}))
		}
		server := httptest.NewServer(gofakes3.New(backend).Server())
		defer server.Close()
		st := testkit.Must(backupstore.OpenS3(backupstore.S3{
			Endpoint: strings.TrimPrefix(server.URL, "http://"), Plain: true, Bucket: "networks", Region: "us-east-1", AccessKey: "key", SecretKey: "a secret",
		}))
		n := newPruningNode(t)
		first := testkit.Must(n.create(st, "first", nil))
		n.prune(100)
		testkit.Must(n.create(st, "second", first))
		mustDelete(t, st, "first")
		if versioning == gofakes3.VersioningEnabled {
			n.wantRemains(st, 0, "the deleted backup first")
		} else {
			n.wantRemains(st, 100, "")
		}
	}
}

func TestBackupOfPrunedFilesFailsWithoutTheirSnapshot(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*pruningNode)
		want   string
	}{
		"none":             {func(n *pruningNode) { n.has() }, "no snapshot from there on"},
		"an earlier one":   {func(n *pruningNode) { n.has(earlySnapshot) }, "no snapshot from there on"},
		"without evidence": {func(n *pruningNode) { n.has(unprovedAtEnd) }, "before its evidence"},
		"a damaged one":    {func(n *pruningNode) { n.change(filepath.Join(n.Snapshots[0], lateSnapshot), flipMiddle) }, "no valid snapshot"},
	} {
		n, st := newPruningNode(t), newMemory()
		first := testkit.Must(n.create(st, "first", nil))
		n.prune(100)
		tt.change(n)
		_, whole := n.create(st, "second", first)
		_, continuous := Append(t.Context(), st, "live", n, n.about)
		for _, err := range []error{whole, continuous} {
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%s: got %v, want %q", name, err, tt.want)
			}
		}
		if manifests := st.keys(manifestName); len(manifests) != 1 {
			t.Errorf("%s: got %v, want only the first backup", name, manifests)
		}
		testkit.NoError(t, DropPartial(t.Context(), st, "second"))
		intact(t, st, "first")
	}
}

// On hardware, a node refuses a snapshot from before the last recovery, and a pruned ledger cannot stand in for it.
func TestContinuousBackupOfAPrunedLedgerWaitsForItsRecovery(t *testing.T) {
	t.Parallel()
	n, st := newPruningNode(t), newMemory()
	n.prune(15)
	n.has(earlySnapshot)
	first := testkit.Must(n.create(st, "first", nil))
	n.about.Service = first.Check.Services[0].Certificate
	testkit.Must(Append(t.Context(), st, "live", n, n.about))

	// The backup needs the later snapshot, which the previous service has rightly signed.
	n.has(earlySnapshot, lateSnapshot)
	n.about.Origin = first.Check.Service().Since.SeqNo
	n.about.Service = testkit.Must(identity.NewMember("service", "", time.Now())).CertPEM
	n.about.Recovering = true
	for _, name := range []string{"live", "new"} {
		_, err := Append(t.Context(), st, name, n, n.about)
		if !errors.Is(err, ErrNothing) {
			t.Errorf("%s: got %v, want that it waits", name, err)
		}
	}
}

func TestPrunedBackupGetsASnapshotFromAfterTheLastRecovery(t *testing.T) {
	t.Parallel()
	n, st := newPruningNode(t), newMemory()
	n.prune(15)
	n.has(earlySnapshot)
	first := testkit.Must(n.create(st, "first", nil))
	before := n.about
	before.Service = first.Check.Services[0].Certificate
	testkit.Must(Append(t.Context(), st, "live", n, before))

	n.about.Origin = first.Check.Service().Since.SeqNo
	_, whole := n.create(st, "second", first)
	_, continuous := Append(t.Context(), st, "live", n, n.about)
	if !errors.Is(whole, nodefiles.ErrChanged) || !errors.Is(continuous, nodefiles.ErrChanged) {
		t.Errorf("without such a snapshot: got %v and %v, want that both wait for it", whole, continuous)
	}

	n.has(earlySnapshot, lateSnapshot)
	for _, m := range []*Manifest{testkit.Must(n.create(st, "third", first)).Manifest, testkit.Must(Append(t.Context(), st, "live", n, n.about))} {
		if _, at := m.snapshot(); at < n.about.Origin {
			t.Errorf("%s has the snapshot at %d, from before the recovery at %d", m.Name, at, n.about.Origin)
		}
	}
}

func TestPrunedFileWithoutAVoteReplacesNothing(t *testing.T) {
	t.Parallel()
	n, st := newPruningNode(t), newMemory()
	first := testkit.Must(n.create(st, "first", nil))
	n.prune(100)
	name := ledger.Name{Start: 1, End: 11, Committed: true}.PrunedTo(100)
	n.change(filepath.Join(n.Ledgers[0], name.String()), func(b []byte) []byte { return testkit.Must(ledgertest.Omit(b, name, 3)) })
	if _, err := n.create(st, "second", first); err == nil || !strings.Contains(err.Error(), "a vote may be left out") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestManifestOfPrunedFilesNeedsItsSnapshot(t *testing.T) {
	t.Parallel()
	n, st := newPruningNode(t), newMemory()
	n.prune(100)
	m := testkit.Must(Append(t.Context(), st, "live", n, n.about))
	if m.Erased != n.about.Erased {
		t.Errorf("got %+v, want %+v", m.Erased, n.about.Erased)
	}
	m.Files, m.Pruned, m.Erased = slices.DeleteFunc(m.Files, isSnapshot), 0, Erased{}
	testkit.NoError(t, m.write(t.Context(), st, n.about))
	if _, err := Read(t.Context(), st, "live"); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want damage", err)
	}
}

func TestBackupClaimsNoMoreThanItsFilesShow(t *testing.T) {
	t.Parallel()
	n, st := newPruningNode(t), newMemory()
	n.prune(40)
	n.about.Erased.SeqNo = 100
	m := testkit.Must(Append(t.Context(), st, "live", n, n.about))
	if m.Pruned != 40 || m.Erased.SeqNo != 0 {
		t.Errorf("got %d and %+v, want no claim", m.Pruned, m.Erased)
	}
}

func TestListsGoWithTheFilesThatTheyLeadTo(t *testing.T) {
	t.Parallel()
	ctx, st := context.Background(), newMemory()
	m := &Manifest{Name: "b", Network: about.Network, Series: newSeries(about.Network)}
	file := func(name string) File {
		f := File{Path: ledgerDir + "/" + name, SHA256: strings.Repeat("0", 64)}
		store(t, st, m.key(f.Path), nil)
		return f
	}
	for i := 1; i <= 2*listFilesMax+10; i++ {
		m.Files = append(m.Files, file(fmt.Sprintf("ledger_%d-%[1]d.committed", i)))
	}
	oldest := m.Files[0]
	m.Files = testkit.Must(m.fold(ctx, st, m.Files))
	before := st.keys(listDir + "/")

	testkit.NoError(t, m.swap(ctx, st, 1, map[File]File{oldest: file("ledger_1-1.pruned_1")}))
	m.Erased.SeqNo = 1
	testkit.NoError(t, dropOutdatedOf(ctx, st, []*Manifest{m}))
	files, lists, err := m.contents(ctx, st, 1)
	after := st.keys(listDir + "/")
	isOld := func(key string) bool { return slices.Contains(before, key) }
	if err != nil || len(files) != len(st.keys(ledgerDir+"/")) || len(lists) != len(after) || slices.ContainsFunc(after, isOld) {
		t.Errorf("got %d files, the lists %v after %v, and %v, want only what the backup needs", len(files), after, before, err)
	}
}

func TestPrunedLedgerWithoutItsSnapshotIsDamaged(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	n := newPruningNode(t)
	n.prune(100)
	dir := filepath.Join(home, ledgerDir)
	testkit.NoError(t, os.Rename(n.Ledgers[0], dir))
	if !nodefiles.Damaged(t.Context(), dir) {
		t.Error("without a snapshot: got no damage")
	}
	testkit.NoError(t, os.Rename(n.Snapshots[0], filepath.Join(home, snapshotDir)))
	if nodefiles.Damaged(t.Context(), dir) || nodefiles.First(dir) != 1 || nodefiles.Tip(t.Context(), dir).SeqNo < 155 {
		t.Error("with its snapshot: got damage, a gap or no tip")
	}
}
