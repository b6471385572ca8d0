package backupjob

import (
	"errors"
	"log/slog"
	"os"
	"testing"

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

func TestBaseIsKeptUntilItsBackupIsDamaged(t *testing.T) {
	st, err := backup.OpenDir(t.TempDir())
	other, otherErr := backup.OpenDir(t.TempDir())
	if err := errors.Join(err, otherErr); err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	o := Options{Key: keyByName, Scratch: t.TempDir(), Log: slog.New(slog.DiscardHandler), Stores: backup.Policy{Named: map[string]backup.Store{"default": st}}}
	src := backup.Dirs{Ledgers: []string{"../../../store/check/testdata/cose-only"}}
	made, err := backup.Create(ctx, st, "one", src, backup.About{}, nil, o.Scratch)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := New(o).protect(ctx, testID, st, made); err != nil {
		t.Fatal(err)
	}
	r := New(o) // after a restart
	if base := r.loadBase(ctx, testID, st); base == nil || base.Checkpoint.Through != made.Check.Good || r.loadBase(ctx, testID, other) != nil {
		t.Fatalf("got %+v, want a base for this store only", base)
	}
	files, err := st.List(ctx, "_shared/"+made.Manifest.Series+"/")
	if err != nil || len(files) != 1 || st.Delete(ctx, files[0].Key) != nil {
		t.Fatalf("got %v, %v, want one file", files, err)
	}
	if _, err := r.Fetch(ctx, testID, model.RestoreSource{Share: "one"}); err == nil || r.loadBase(ctx, testID, st) != nil {
		t.Errorf("got %v, want an error, and no base", err)
	}
	r.Forget(ctx, testID)
	if left, err := os.ReadDir(o.Scratch); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}
