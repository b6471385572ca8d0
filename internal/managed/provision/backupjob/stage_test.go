package backupjob

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/internal/managed/model"
)

func TestCleanScratchKeepsOnlyStagesOfNetworks(t *testing.T) {
	dir := t.TempDir()
	store, err := model.OpenStore(t.Context(), filepath.Join(dir, "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	if _, err := store.PutDesired(t.Context(), model.Network{ID: testID, Location: "local"}, model.Precondition{}, nil); err != nil {
		t.Fatal(err)
	}
	m := New(Options{Store: store, Key: keyByName, Scratch: filepath.Join(dir, "scratch")})
	if err := m.CleanScratch(t.Context()); err != nil { // there is none yet
		t.Fatal(err)
	}
	for _, name := range []string{"synod-verify-1", "rehearsal-2", "restore-gone", "restore-net1"} {
		if err := os.MkdirAll(filepath.Join(m.o.Scratch, name, "ledger"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.CleanScratch(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(m.o.Scratch); err != nil || len(left) != 1 || left[0].Name() != "restore-net1" {
		t.Errorf("got %v, %v, want only restore-net1", left, err)
	}
}
