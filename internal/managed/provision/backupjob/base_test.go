package backupjob

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/release"
)

func TestBaseIsKeptUntilItsBackupIsDamaged(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	other, otherErr := backupstore.OpenDir(t.TempDir())
	if err := errors.Join(err, otherErr); err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	o := Options{Store: &rig{}, Key: keyByName, Scratch: t.TempDir(), Log: slog.New(slog.DiscardHandler), Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": st}}}
	made, err := backup.Create(ctx, st, "one", oneFile, backup.About{Verification: backup.Options{WithoutKey: true}}, nil, o.Scratch)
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

// A failure would make the schedule repeat a whole backup every few minutes.
func TestBackupSucceedsIfItsBaseCannotBeSaved(t *testing.T) {
	o, st, made := backedUp(t)
	o.Operator = nil
	o.Scratch = filepath.Join(t.TempDir(), "a file")
	err := os.WriteFile(o.Scratch, nil, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	note, err := New(o).protect(t.Context(), testID, st, made)
	if err != nil || !strings.Contains(note, "The next backup will copy all files again") {
		t.Errorf("got %q, %v, want a success that tells of the next backup", note, err)
	}
}

// backedUp returns the options of a pod, whose store has the backup "one" of oneFile.
func backedUp(t *testing.T) (Options, backupstore.Store, *backup.Created) {
	t.Helper()
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	o := Options{
		Operator: loadOperator(t, member.Options{Dir: t.TempDir()}), Key: keyByName, Scratch: t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Store: &rig{}, Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": st}},
	}
	made, err := backup.Create(t.Context(), st, "one", oneFile, backup.About{Network: testID.ResourceID(), Verification: backup.Options{WithoutKey: true}}, nil, o.Scratch)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := New(o).protect(t.Context(), testID, st, made); err != nil {
		t.Fatal(err)
	}
	return o, st, made
}

var oneFile = nodefiles.Dirs{Ledgers: []string{"../../../store/check/testdata/cose-only"}}

func TestNewPodTakesOnlyItsOwnBaseFromTheStore(t *testing.T) {
	o, st, made := backedUp(t)
	o.Scratch = t.TempDir()
	ctx, r := t.Context(), New(o)
	if base := r.loadBase(ctx, testID, st); base == nil || base.Checkpoint.Through != made.Check.Good {
		t.Fatalf("got %+v, want the base", base)
	}
	stored, err := os.ReadFile(filepath.Join(strings.TrimPrefix(st.String(), "file://"), backup.BaseKey(testID.ResourceID())))
	elsewhere, openErr := backupstore.OpenDir(t.TempDir())
	if err := errors.Join(err, openErr); err != nil {
		t.Fatal(err)
	}
	refused := func(what string, id model.NetworkID, st backupstore.Store, stored []byte) {
		if err := putBase(ctx, id, st, stored); err != nil || r.loadBase(ctx, id, st) != nil {
			t.Errorf("%s: got %v, or a base", what, err)
		}
	}
	other := testID
	other.Name += "2"
	refused("another store", testID, elsewhere, stored)
	refused("changed", testID, st, bytes.Replace(stored, []byte(`"one"`), []byte(`"two"`), 1))
	err = backup.Delete(ctx, st, "one")
	if left, listErr := st.List(ctx, ""); err != nil || listErr != nil || len(left) > 0 {
		t.Errorf("left after the last backup: %v, %v, %v", left, err, listErr)
	}
	refused("another network", other, st, stored)
}

// failing is a driver whose nodes end at once.
type failing struct{ driver.Driver }

func (failing) Nodes(context.Context, string) ([]driver.Node, error) { return nil, nil }

func (failing) Remove(context.Context, string) error { return nil }

func (failing) Start(context.Context, driver.NodeSpec) (driver.Node, error) {
	return driver.Node{}, nil
}

type anyRelease struct{ release.Source }

func (anyRelease) Get(string) (release.Release, bool) { return release.Release{}, true }

func TestFailedRehearsalEndsTheSharing(t *testing.T) {
	o, st, _ := backedUp(t)
	o.Driver, o.Releases = failing{}, anyRelease{}
	input, err := json.Marshal(model.RestoreSource{Share: "one"})
	if err != nil {
		t.Fatal(err)
	}
	r := New(o)
	_, err = r.Rehearse(t.Context(), model.Network{ID: testID}, model.Operation{Input: input}, func(_, _, _ string) {})
	if failed, ok := errors.AsType[*model.Error](err); !ok || failed.Code != model.CodeRehearsalFailed || r.loadBase(t.Context(), testID, st) != nil {
		t.Errorf("got %v, want a failed rehearsal, and no base", err)
	}
}

func TestUnfinishedVerificationOutlastsAPod(t *testing.T) {
	o, st, made := backedUp(t)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	for _, hasBase := range []bool{true, false} {
		if !hasBase {
			New(o).dropBase(t.Context(), testID, st)
		}
		New(o).saveUnfinished(stopped, testID, st, &backup.Unfinished{Checkpoint: made.Checkpoint, Files: "digest"})
		o.Scratch = t.TempDir()
		u, base := New(o).loadUnfinished(t.Context(), testID, st), New(o).loadBase(t.Context(), testID, st)
		if u == nil || u.Files != "digest" || (base != nil) != hasBase {
			t.Errorf("got %+v and the base %+v, want the record, and a base: %t", u, base, hasBase)
		}
	}
	o.Operator = loadOperator(t, member.Options{Dir: t.TempDir()})
	if u := New(o).loadUnfinished(t.Context(), testID, st); u != nil {
		t.Errorf("got %+v, which another operator has written", u)
	}
}
