package state

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod/internal/consortium/recovery"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
)

// TestPromisedTrustedStateKeepsItsFacts reads what Carol has seen of a service before and after a recovery;
// see the README of the release's files.
func TestPromisedTrustedStateKeepsItsFacts(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.5.0") {
		t.Run(version, func(t *testing.T) {
			release := "../../cli/testdata/release-" + version + "/consortium/"
			d := In(t.TempDir())
			check(t, os.CopyFS(d.Path("seen"), os.DirFS(release+"carol/synod/seen")))

			key := func(name string) string {
				return testkit.Must(keyOf(testkit.Must(os.ReadFile(release + "seat/nodes/2/" + name))))
			}
			recovered := key("service_cert.pem")
			before := testkit.Must(d.Seen(key("previous_cert.pem")))
			if before.ReplacedBy != recovered {
				t.Errorf("got the successor %q, want %q", before.ReplacedBy, recovered)
			}
			after := testkit.Must(d.Seen(recovered))
			if after.Committed.SeqNo <= before.Committed.SeqNo {
				t.Errorf("got transaction %s, want one after %s", after.Committed, before.Committed)
			}
			var undecided []string
			for _, v := range after.Votes {
				undecided = append(undecided, v.Actions...)
			}
			if !slices.Equal(undecided, []string{"remove_user"}) {
				t.Errorf("got undecided votes for %q, want one for remove_user", undecided)
			}
		})
	}
}

func TestPromisedFilesMigrateWhole(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.3.0") {
		release := "../../cli/testdata/release-" + version
		homes := slices.Concat(testkit.Must(filepath.Glob(release+"/*/synod")), testkit.Must(filepath.Glob(release+"/*/*/synod")))
		if len(homes) == 0 {
			t.Errorf("%s has no state", release)
		}
		for _, home := range homes {
			d := Dir(t.TempDir())
			testkit.NoError(t, os.CopyFS(string(d), os.DirFS(home)))
			for _, key := range d.keys() {
				wantMigration(t, d, key)
			}
		}
	}
}

// wantMigration compares the new file, alone in another directory, with each old file of a key.
func wantMigration(t *testing.T, d Dir, key string) {
	t.Helper()
	unmigrated := testkit.Must(d.memory(key))
	if !isAbsent(d.ServiceFile(key)) {
		t.Errorf("%s: a read has written", key)
	}
	testkit.NoError(t, d.Migrate(t.Context(), key))
	alone := Dir(t.TempDir())
	testkit.NoError(t, os.CopyFS(alone.Path("services"), os.DirFS(d.Path("services"))))
	m := testkit.Must(alone.memory(key))
	promises.Whole(t, key, testkit.Must(json.Marshal(unmigrated)), m)

	var old oldMemory
	if !isAbsent(d.oldFile(oldSeen, key)) {
		testkit.NoError(t, readJSON(d.oldFile(oldSeen, key), &old))
	}
	if m.Anchor != nil && m.Anchor.Hardware {
		promises.Whole(t, "the baseline", testkit.Must(json.Marshal(old.Stored.Baseline(m.Anchor, old.Undecided()))), m.Baseline)
	}
	seen := oldMemory{*m.File, old.Stored} // the baseline stands for these
	seen.Version = 1
	for file, got := range map[string]any{
		d.oldFile(oldAnchors, key):  m.Anchor,
		d.oldFile(oldSeen, key):     seen,
		d.oldFile(oldRemovals, key): map[string]any{"version": 1, "at": m.Removals.At, "removals": m.Removals.List},
		d.oldFile(oldShown, key):    map[string]any{"version": 1, "shown": m.Shown},
		d.oldVisit(key):             m.Visit,
	} {
		if !isAbsent(file) {
			promises.Whole(t, file, testkit.Must(os.ReadFile(file)), got)
		}
	}
}

func TestPromisedRemovalsStillCount(t *testing.T) {
	promises.Stored(t)
	const key = "9d67828c44f46b134103fed309315515f4bc7ec03e6a4b9022fcfb692307f254"
	d := In(t.TempDir())
	testkit.NoError(t, os.CopyFS(string(d), os.DirFS("../../cli/testdata/release-0.6.0/tdx/state/synod")))
	got := recovery.Names(testkit.Must(d.Seen(key)).Baseline.Removals())
	if !slices.Equal(got, []string{"user:71b3fd9a9f5648991b5c20c365dca8768a730cf45f1d7e61abc22903abc1d95c"}) {
		t.Errorf("got the removals %q, want that of the user", got)
	}
}
