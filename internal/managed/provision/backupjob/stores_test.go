package backupjob

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// partitions is a store with one directory for each network. Its own methods panic.
type partitions struct {
	backupstore.Store
	of map[string]backupstore.Store
}

func (f partitions) Of(id model.NetworkID) backupstore.Store { return f.of[id.Group+"/"+id.Name] }

func (f partitions) Partitions(context.Context) ([]backupstore.Store, error) {
	return []backupstore.Store{f.of["a/bank"], f.of["b/bank"]}, nil
}

// TestNetworkUsesItsOwnDirectoryOfAStore: a network uses its own directory of a store. Lists for people have the backups of all directories.
func TestNetworkUsesItsOwnDirectoryOfAStore(t *testing.T) {
	f := partitions{of: map[string]backupstore.Store{}}
	for i, network := range []string{"a/bank", "b/bank"} {
		st, err := backupstore.OpenDir(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		f.of[network] = st
		for _, name := range []string{"same", fmt.Sprint("bank-", i)} {
			text := fmt.Sprintf(`{"format":1,"name":%q,"network":%q,"updated_at":"2026-12-0%dT00:00:00Z"}`, name, network, i+1)
			if err := st.Put(t.Context(), name+"/manifest.json", strings.NewReader(text), int64(len(text))); err != nil {
				t.Fatal(err)
			}
		}
	}
	m := New(Options{
		Store:  &rig{n: model.Network{ID: model.NetworkID{Group: "b", Name: "bank"}}},
		Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": f}}, Log: slog.New(slog.DiscardHandler),
	})
	if st, err := m.storeOf(model.NetworkID{Group: "b", Name: "bank"}, ""); err != nil || st != f.of["b/bank"] {
		t.Errorf("got %v (%v), want the directory of b/bank", st, err)
	}
	all, err := m.List(t.Context(), "")
	if err != nil || len(all) != 4 || all[0].Network != "b/bank" || all[3].Network != "a/bank" {
		t.Errorf("got %+v (%v), want 4 backups, those of b/bank first", all, err)
	}
	if b, err := m.Find(t.Context(), "", "bank-1"); err != nil || b.Network != "b/bank" {
		t.Errorf("got %+v (%v), want a backup of b/bank", b, err)
	}
	if _, err := m.Find(t.Context(), "", "none"); !errors.Is(err, model.ErrNotFound) {
		t.Errorf("got %v, want %v", err, model.ErrNotFound)
	}
	if _, err := m.Find(t.Context(), "", "same"); err == nil || !strings.Contains(err.Error(), "one of b/bank") {
		t.Errorf("two backups with the name: %v", err)
	}
}
