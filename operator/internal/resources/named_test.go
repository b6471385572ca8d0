package resources

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
)

// TestNamedStoreIsolatesNamespaces: in a store that the configuration names, a network reads and writes only the directory of
// its namespace.
func TestNamedStoreIsolatesNamespaces(t *testing.T) {
	root := t.TempDir()
	policy := backupstore.Policy{Roots: []string{root}}
	policy.Named = map[string]backupstore.Store{"all": namedStore{policy: policy, address: "file://" + filepath.ToSlash(root) + "/all"}}
	st, err := policy.Open("store:all")
	if err != nil {
		t.Fatal(err)
	}
	const manifest = `{"format":1,"name":"bank-1","network":"n"}`
	bank, shop := StoreIn(st, "money"), StoreIn(st, "money2")
	if err := bank.Put(t.Context(), "bank-1/manifest.json", strings.NewReader(manifest), int64(len(manifest))); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.Read(t.Context(), bank, "bank-1"); err != nil {
		t.Errorf("the same namespace: %v", err)
	}
	if _, err := backup.Read(t.Context(), shop, "bank-1"); !errors.Is(err, backupstore.ErrNotFound) {
		t.Errorf("another namespace reads the backup: %v", err)
	}
	if all, _, err := backup.List(t.Context(), shop); err != nil || len(all) != 0 {
		t.Errorf("another namespace lists %d backups (%v)", len(all), err)
	}
	if err := backup.Delete(t.Context(), shop, "bank-1"); !errors.Is(err, backupstore.ErrNotFound) {
		t.Errorf("another namespace deletes the backup: %v", err)
	}
	for _, key := range []string{"../money/bank-1/manifest.json", "money/bank-1/manifest.json", "/money/bank-1/manifest.json"} {
		if r, err := shop.Get(t.Context(), key); err == nil {
			_ = r.Close()
			t.Errorf("another namespace reads %s", key)
		}
	}
	for _, one := range []backupstore.Store{st, StoreIn(st, ""), StoreIn(st, "../money"), StoreIn(st, ".")} {
		if _, err := one.List(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "invalid namespace") {
			t.Errorf("%s works without a namespace: %v", one, err)
		}
	}
	directories, err := st.(backupjob.PartitionedStore).Partitions(t.Context())
	if err != nil || len(directories) != 1 || !strings.HasSuffix(directories[0].String(), "/all/money") {
		t.Errorf("got %v (%v), want only /all/money", directories, err)
	}
}

// TestNamedStoreHidesKeys: neither the keys of a store nor the name of their Secret are in messages.
func TestNamedStoreHidesKeys(t *testing.T) {
	st := namedStore{address: "s3://access:hidden@bucket/all?credentials=synod/keys&region=north"}
	if text := st.Of(model.NetworkID{Subscription: model.DefaultSubscription, Group: "Money", Name: "bank"}).String(); text != "s3://bucket/all/money?region=north" {
		t.Error(text)
	}
}
