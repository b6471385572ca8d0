package backupjob

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// folders is a store with one folder for each network. Its own methods panic.
type folders struct {
	backup.Store
	of map[string]backup.Store
}

func (f folders) Of(id model.NetworkID) backup.Store { return f.of[id.Group+"/"+id.Name] }

func (f folders) Folders(context.Context) ([]backup.Store, error) {
	return []backup.Store{f.of["a/bank"], f.of["b/bank"]}, nil
}

// TestFolders: a network uses its own folder of a store. Lists for people have the backups of all folders.
func TestFolders(t *testing.T) {
	f := folders{of: map[string]backup.Store{}}
	for i, network := range []string{"a/bank", "b/bank"} {
		st, err := backup.OpenDir(t.TempDir())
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
		Stores: backup.Policy{Named: map[string]backup.Store{"default": f}}, Log: slog.New(slog.DiscardHandler),
	})
	if st, err := m.storeOf(model.NetworkID{Group: "b", Name: "bank"}, ""); err != nil || st != f.of["b/bank"] {
		t.Errorf("%v (%v)", st, err)
	}
	all, err := m.List(t.Context(), "")
	if err != nil || len(all) != 4 || all[0].Network != "b/bank" || all[3].Network != "a/bank" {
		t.Errorf("%+v (%v)", all, err)
	}
	if b, err := m.Find(t.Context(), "", "bank-1"); err != nil || b.Network != "b/bank" {
		t.Errorf("%+v (%v)", b, err)
	}
	if _, err := m.Find(t.Context(), "", "none"); !errors.Is(err, model.ErrNotFound) {
		t.Error(err)
	}
	if _, err := m.Find(t.Context(), "", "same"); err == nil || !strings.Contains(err.Error(), "one of b/bank") {
		t.Errorf("two backups with the name: %v", err)
	}
}
