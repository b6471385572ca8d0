//go:build e2e

package managed

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/promises"
	"synod/internal/managed/model"
)

// filesBelow are the contents of a directory's files.
func filesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		all[name] = string(text)
		return err
	})
	if err != nil || len(all) == 0 {
		t.Fatal(len(all), err)
	}
	return all
}

// TestPromisedServer has a control plane take over the data directory that each
// release left when its machine was switched off: the network comes back with its
// data, at its address, and its backup can be restored.
func TestPromisedServer(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Releases {
		t.Run(version, func(t *testing.T) { takeOver(t, version) })
	}
}

func takeOver(t *testing.T, version string) {
	t.Helper()
	release := "testdata/release-" + version
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(release, name))
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(release, "data"))); err != nil {
		t.Fatal(err)
	}
	for name := range filesBelow(t, dir) { // git keeps no modes
		if err := os.Chmod(filepath.Join(dir, name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// The release's own binary of nodes is too large to keep.
	binary, err := os.ReadFile(harness.Bin("synod-node"))
	if err != nil {
		t.Fatal(err)
	}
	kept, err := filepath.Glob(filepath.Join(dir, "releases", "*"))
	if err != nil || len(kept) != 1 {
		t.Fatalf("got %+v, %+v, want exactly one release", kept, err)
	}
	if err := os.WriteFile(filepath.Join(kept[0], "synod-node"), binary, 0o700); err != nil { //nolint:gosec // a binary
		t.Fatal(err)
	}
	backups := filepath.Join(dir, "backups") // with the files that backups share
	before := filesBelow(t, backups)

	w := newWorldOn(t, dir)
	m := member{Participant: &identity.Participant{CertPEM: read("member0_cert.pem") + "\n", KeyPEM: read("member0_privk.pem") + "\n"}}
	balance := func(id model.NetworkID, want string) model.Network {
		t.Helper()
		var n model.Network
		w.eventually(time.Minute, id.Name+" has the balance "+want, func() bool {
			if n, err = w.store.Network(t.Context(), id); err != nil {
				t.Fatal(err)
			}
			got, err := w.userAt(n, m).do("GET", "/app/account/alice", "")
			return err == nil && got == `{"account":"alice","balance":`+want+`}`
		}, func() any { return n.Status })
		return n
	}
	bank, err := w.store.NetworkNamed(t.Context(), "bank")
	if err != nil {
		t.Fatal(err)
	}
	earlier := len(bank.Status.PreviousIdentities)
	now := balance(bank.ID, "12")
	if known := now.Status.PreviousIdentities; now.Status.AppURI != bank.Status.AppURI || len(known) != earlier+1 || strings.TrimSpace(known[earlier].Certificate) != read("service_cert.pem") {
		t.Errorf("got %s with %d previous identities, want %s with %d, and the release's as the last", now.Status.AppURI, len(known), bank.Status.AppURI, earlier+1)
	}
	hasOldRules := !slices.Contains(promises.Since("0.4.0"), version)
	if hasOldRules {
		w.hideOperator(now, m)
	}
	w.userAt(now, w.operatorMember()).isRefused("GET", "/app/account/alice", "")
	w.succeed(w.restore("restored", read("backup.txt"), desired(1, m)), time.Minute)
	restored := balance(id("restored"), "7")
	w.awaitNotice(id("restored"), model.ConditionSuccessionMissing, "") // nobody should sign for a copy
	if hasOldRules {
		w.awaitNotice(id("restored"), model.ConditionOperatorInApplications, "synod member hide-operator") // as in the backup
		w.staysWithinAYear("restored")
	} else {
		w.userAt(restored, w.operatorMember()).isRefused("GET", "/app/account/alice", "")
	}
	if !maps.Equal(before, filesBelow(t, backups)) {
		t.Error("the backup was changed")
	}
}
