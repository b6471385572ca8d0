package process

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/ledger"
	"synod/internal/store/takeover"
)

func putFiles(t *testing.T, home string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNewNodesShareOnlyCommittedFilesOfStoppedOnes(t *testing.T) {
	const (
		first, second, third = "ledger/ledger_1-9.committed", "ledger/ledger_10-19.committed", "ledger/ledger_20-29.committed"
		open, incoming       = "ledger/ledger_30", "ledger/incoming/ledger_1-9.committed"
		older, newest        = "snapshots/snapshot_9_10.committed", "snapshots/snapshot_19_20.committed"
		copied, missing      = -1, -2
	)
	d := newTestDriver(t, t.TempDir())
	for ordinal := range 3 {
		putFiles(t, d.home("net-1", ordinal), map[string]string{first: "a", second: "b", third: "c", open: "d", incoming: "e", older: "f", newest: "not valid"})
	}
	putFiles(t, d.home("net-1", 2), map[string]string{second: "B"})
	recovers, joins := spec(t, standIn), spec(t, standIn)
	recovers.Kind, recovers.Recover.Node, joins.Join.Target = driver.KindRecover, 1, "127.0.0.1:4711"
	await(t, d, start(t, d, recovers).Ordinal, func(n driver.Node) bool { return n.Address != "" })
	joins.Release = spec(t, "trap 'exit 0' TERM; while :; do sleep 0.01; done").Release // without the target's address
	for range 3 {
		if _, err := d.Start(t.Context(), joins); err != nil {
			t.Fatal(err)
		}
	}
	// origin returns the stopped node whose file a new node has.
	origin := func(ordinal int, name string) int {
		own, err := os.Stat(filepath.Join(d.home("net-1", ordinal), name))
		if err != nil {
			return missing
		}
		for stopped := range 3 {
			if old, err := os.Stat(filepath.Join(d.home("net-1", stopped), name)); err == nil && os.SameFile(own, old) {
				return stopped
			}
		}
		return copied
	}
	for name, want := range map[string][]int{
		first:    {1, 0, 2, missing},
		second:   {1, 0, missing, missing}, // that of node 2 differs
		third:    {1, 0, missing, missing}, // it would follow a gap
		open:     {copied, missing, missing, missing},
		incoming: {missing, missing, missing, missing},
		older:    {missing, missing, missing, missing},
		newest:   {1, missing, missing, missing},
	} {
		if got := []int{origin(3, name), origin(4, name), origin(5, name), origin(6, name)}; !slices.Equal(got, want) {
			t.Errorf("%s: got the origins %v, want %v", name, got, want)
		}
	}
}

func TestARecoveryIgnoresAHalfPreparedNode(t *testing.T) {
	d := newTestDriver(t, t.TempDir())
	for ordinal := range 3 {
		if err := os.CopyFS(filepath.Join(d.home("net-1", ordinal), "ledger"), os.DirFS("../../../store/ledger/testdata/ledger")); err != nil {
			t.Fatal(err)
		}
	}
	putFiles(t, d.home("net-1", 0), map[string]string{"node_data.json": "{}", "ledger/ledger_9000-9001.committed": "half copied"})
	putFiles(t, d.home("net-1", 2), map[string]string{"sealed/" + sealedService: "{}"})
	disk, err := d.Furthest(t.Context(), "net-1")
	if err != nil || disk.Ordinal != 1 || !slices.Equal(disk.Sealed, []int{2}) {
		t.Errorf("got %+v and %v, want the ledger of node 1, and the sealed secrets of node 2", disk, err)
	}
	if wasUnread(d.home("net-1", 0)) {
		t.Error("half a copy is kept as a damaged ledger")
	}
}

func TestARecoveryGetsTheSnapshotOfAnotherNode(t *testing.T) {
	const recorded = "../../../store/ledger/testdata/"
	const newest = "snapshot_155_156.committed"
	certificate, err := os.ReadFile("../../../store/snapshot/testdata/service-3_cert.pem")
	testkit.NoError(t, err)
	for name, c := range map[string]struct {
		primary, follower map[string]string // files that differ
		want              string
	}{
		"the newest":                  {want: newest},
		"one that the ledger records": {follower: map[string]string{"ledger/ledger_156": ""}, want: "snapshot_145_146.committed"},
		"not a damaged one":           {primary: map[string]string{"snapshots/" + newest: "damaged"}, want: "snapshot_145_146.committed"},
		"none from before a resume":   {follower: map[string]string{"spec.json": `{"kind":"Recover"}`}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newTestDriver(t, t.TempDir())
			primary, follower, next := d.home("net-1", 0), d.home("net-1", 1), t.TempDir()
			testkit.NoError(t, os.CopyFS(filepath.Join(primary, "snapshots"), os.DirFS(recorded+"snapshots")))
			testkit.NoError(t, os.CopyFS(filepath.Join(follower, "ledger"), os.DirFS(recorded+"ledger")))
			putFiles(t, primary, c.primary)
			putFiles(t, follower, c.follower)
			testkit.NoError(t, d.takeOver(t.Context(), next, "net-1", driver.Recover{Node: 1, PreviousCertificate: string(certificate)}))
			got, err := takeover.NewestSnapshot(filepath.Join(next, "snapshots"))
			want, _ := ledger.ParseSnapshotName(c.want)
			if err != nil || got != want {
				t.Errorf("got %v and %v, want %q", got, err, c.want)
			}
		})
	}
}

// The node with the last signature had not fetched all earlier files when the power failed again.
func TestARecoveryGetsTheFilesThatOnlyOtherDisksHave(t *testing.T) {
	const inGap, earlierLost = "ledger_31-59.committed", "ledger_12-20.committed"
	d, next := newTestDriver(t, t.TempDir()), t.TempDir()
	earlier := filepath.Join(d.o.Dir, "net-1", unreadDir, "7")
	for home, lacks := range map[string][]string{d.home("net-1", 0): {"ledger_156", earlierLost}, d.home("net-1", 1): {inGap, earlierLost}, earlier: {inGap}} {
		testkit.NoError(t, os.CopyFS(filepath.Join(home, "ledger"), os.DirFS("../../../store/ledger/testdata/ledger")))
		for _, name := range lacks {
			testkit.NoError(t, os.Remove(filepath.Join(home, "ledger", name)))
		}
	}
	disk := testkit.Must(d.Furthest(t.Context(), "net-1"))
	testkit.NoError(t, d.takeOver(t.Context(), next, "net-1", driver.Recover{Node: disk.Ordinal}))
	if first := nodefiles.First(filepath.Join(next, "ledger")); disk.Ordinal != 1 || first != 1 {
		t.Errorf("got the ledger of node %d from entry %d on, want that of node 1, and all of it", disk.Ordinal, first)
	}
}

func TestAGapThatOtherDisksFillKeepsNoDisk(t *testing.T) {
	d := newTestDriver(t, t.TempDir())
	for ordinal, lacks := range []string{"ledger_156", "ledger_31-59.committed"} {
		dir := filepath.Join(d.home("net-1", ordinal), "ledger")
		testkit.NoError(t, os.CopyFS(dir, os.DirFS("../../../store/ledger/testdata/ledger")))
		testkit.NoError(t, os.Remove(filepath.Join(dir, lacks)))
	}
	testkit.NoError(t, d.CheckDisks(t.Context(), "net-1", []int{0, 1}))
	testkit.Must(d.Furthest(t.Context(), "net-1"))
	if wasUnread(d.home("net-1", 0)) || wasUnread(d.home("net-1", 1)) {
		t.Error("a disk is kept as if it were damaged")
	}
}
