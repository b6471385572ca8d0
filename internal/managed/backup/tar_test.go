package backup

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
)

func TestTarArchiveUnpacksToAValidBackup(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	m, err := Append(t.Context(), st, "b", source(t, committedNames(t)...), about)
	if err != nil {
		t.Fatal(err)
	}
	copied := unpack(t, st, m)
	if _, err := Verify(t.Context(), copied, "b", t.TempDir(), anyLedger); err != nil {
		t.Errorf("the unpacked archive is no backup: %v", err)
	}
	store(t, st, "b/"+m.Files[0].Path, []byte("changed"))
	if err := WriteTar(t.Context(), st, m, io.Discard); !errors.Is(err, ErrDamaged) {
		t.Errorf("a changed file: %v", err)
	}
}

func TestUnpackedBackupHasOnlyWhatItsManifestLists(t *testing.T) {
	root := t.TempDir()
	st := testkit.Must(backupstore.OpenDir(root))
	testkit.Must(Append(t.Context(), st, "b", source(t, committedNames(t)...), about))
	dir := filepath.Join(root, "renamed")
	testkit.NoError(t, os.Rename(filepath.Join(root, "b"), dir))
	opened, name, err := OpenUnpacked(t.Context(), dir)
	testkit.NoError(t, err)
	testkit.Must(Verify(t.Context(), opened, name, t.TempDir(), anyLedger))
	for _, extra := range []string{"renamed/ledger/ledger_9999", "renamed/snapshots/snapshot_9998_9999.committed"} {
		store(t, st, extra, []byte("planted"))
		_, _, err = OpenUnpacked(t.Context(), dir)
		if !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v, want damage", extra, err)
		}
		testkit.NoError(t, st.Delete(t.Context(), extra))
	}
}

// unpack returns a store with the content of a backup's archive.
func unpack(t *testing.T, st backupstore.Store, m *Manifest) backupstore.Store {
	t.Helper()
	var archive bytes.Buffer
	if err := WriteTar(t.Context(), st, m, &archive); err != nil {
		t.Fatal(err)
	}
	copied := newMemory()
	for r := tar.NewReader(&archive); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		store(t, copied, h.Name, content)
	}
	return copied
}
