package release

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// binaryOf writes a program that reports a version as a node does.
func binaryOf(t *testing.T, dir, version string) string {
	t.Helper()
	path := filepath.Join(dir, "synod-node")
	testkit.NoError(t, os.MkdirAll(dir, 0o700))
	testkit.NoError(t, wholefile.Write(path, []byte("#!/bin/sh\necho 'CCF host: "+version+"'\n"), 0o700))
	return path
}

func TestOldBinaryIsNotAdded(t *testing.T) {
	dir := t.TempDir()
	store := testkit.Must(Open(dir))
	old, present := binaryOf(t, t.TempDir(), "synod-0.5.0"), binaryOf(t, t.TempDir(), "synod-0.6.0")
	for _, from := range []Release{{Name: "next", Path: old}, {Name: "next", Path: present, Ledger: &Release{Path: old}}} {
		_, err := store.AddBinaries(from, "")
		if err == nil || !strings.Contains(err.Error(), "synod-0.5.0") {
			t.Errorf("got %v, want a refusal that names the version", err)
		}
	}
	if left := testkit.Must(os.ReadDir(dir)); len(left) > 0 {
		t.Errorf("got %v, want an empty store", left)
	}
	testkit.Must(store.AddBinaries(Release{Name: "next", Path: present}, ""))
}

func TestServerDoesNotStartItsOwnProgramToAskIt(t *testing.T) {
	store := testkit.Must(Open(t.TempDir()))
	// If this binary were asked, it would be refused.
	own := Release{Path: binaryOf(t, t.TempDir(), "synod-0.5.0"), Args: ownArgs}
	name := testkit.Must(store.AddBinaries(own, "synod-0.6.0")).Name
	store.AskVersions(t.Context())
	if IsTooOld(store, name, model.Network{}) {
		t.Error("the binary was run")
	}
}

func TestStoredReleaseIsJudgedByItsBinaryOrElseByItsName(t *testing.T) {
	for _, tc := range []struct {
		name, binary string
		old          bool
	}{
		{"next", "synod-0.5.0", true},
		{"0.3.0", "synod-0.6.0", false},
		{"synod-0.5.0-abc", "synod-0.6.0", false},
		{"synod-0.5.0-abc", "", true},
		{"synod-0.6.0-abc", "", false},
	} {
		dir := t.TempDir()
		home := filepath.Join(dir, tc.name)
		path := binaryOf(t, home, tc.binary)
		testkit.NoError(t, wholefile.WriteJSON(filepath.Join(home, releaseFile), Release{Name: tc.name, Path: path}))
		if tc.binary == "" {
			testkit.NoError(t, os.Remove(path))
		}
		store := testkit.Must(Open(dir))
		store.AskVersions(t.Context())
		if got := IsTooOld(store, tc.name, model.Network{}); got != tc.old {
			t.Errorf("%+v: got too old: %t", tc, got)
		}
	}
}
