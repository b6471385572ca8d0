package release

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/managed/model"
)

func TestLedgerBinaryMakesAnotherRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	node, ledger := filepath.Join(dir, "node"), filepath.Join(dir, "ledger")
	s, err := Open(filepath.Join(dir, "releases"))
	if err := errors.Join(err, os.WriteFile(node, []byte("node"), 0o600), os.WriteFile(ledger, []byte("ledger"), 0o600)); err != nil {
		t.Fatal(err)
	}
	old, err := s.AddBinaries(Release{Path: node}, "1.0.0")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.AddBinaries(Release{Name: old.Name, Path: node, Ledger: &Release{Path: ledger}}, ""); err == nil {
		t.Error("a stored release has got another binary")
	}
	both, err := s.AddBinaries(Release{Path: node, Ledger: &Release{Path: ledger}}, "1.0.0")
	if err := errors.Join(err, os.Rename(s.dir, s.dir+"-moved")); err != nil {
		t.Fatal(err)
	}
	if s, err = Open(s.dir + "-moved"); err != nil {
		t.Fatal(err)
	}
	if r, ok := Find(s, old.Name, model.KindLedger); ok {
		t.Errorf("got %+v for a release without synod-ledger", r)
	}
	for kind, want := range map[string]string{"": "node", model.KindLedger: "ledger"} {
		r, _ := Find(s, both.Name, kind)
		if got, err := os.ReadFile(r.Path); string(got) != want || r.Name != both.Name || (r.HostData == old.HostData) != (kind == "") {
			t.Errorf("kind %q: got %+v with %q, %v, want the binary %q", kind, r, got, err, want)
		}
	}
}

func TestDefaultNameHasTheDigestOfTheNodeBinary(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "node")
	if err := os.WriteFile(binary, []byte("abc"), 0o600); err != nil {
		t.Fatal(err)
	}
	store, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // as at each start of a server
		both, err := store.AddBinaries(Release{Path: binary, Ledger: &Release{Path: binary}}, "v")
		if err != nil || both.Name != "v-ba7816bf8f01" {
			t.Errorf("with a ledger: %s, %v", both.Name, err)
		}
		if alone, err := store.AddBinaries(Release{Path: binary}, "v"); err != nil || alone.Name == both.Name {
			t.Errorf("then without: %s, %v", alone.Name, err)
		}
	}
}
