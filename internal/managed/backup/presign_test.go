package backup

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
)

// lend writes a list for the backup "live" to a file, and opens it.
func lend(t *testing.T, st backupstore.Store, file string, valid time.Duration, perPage int) backupstore.Store {
	t.Helper()
	list, err := presignBackup(t.Context(), st, "live", valid, perPage)
	if err := errors.Join(err, os.WriteFile(file, list, 0o600)); err != nil {
		t.Fatal(err)
	}
	lent, err := backupstore.OpenPresigned(file)
	if err != nil {
		t.Fatal(err)
	}
	return lent
}

func mustAppend(t *testing.T, st backupstore.Store, src nodefiles.Source) *Manifest {
	t.Helper()
	m, err := Append(t.Context(), st, "live", src, about)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestPresignedBackupMayGrow(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, perPage := range []int{1, 7, pageFiles} { // with 1, the manifest and the lists need the store too
		st, src := privateBucket(t), newEntryFiles(t)
		mustAppend(t, st, src.grow(36, 10))
		lent := lend(t, st, filepath.Join(t.TempDir(), "list"), time.Hour, perPage)
		mustAppend(t, st, src.grow(45, 10))
		lend(t, st, filepath.Join(t.TempDir(), "another"), time.Hour, perPage)
		if found, err := Fetch(t.Context(), lent, "live", t.TempDir(), anyLedger); err != nil || found.Entries != 36 {
			t.Errorf("pages of %d: got %+v, %v, want the 36 entries that were signed", perPage, found, err)
		}
		mustDelete(t, st, "live")
		if left, err := st.List(t.Context(), ""); err != nil || len(left) > 0 {
			t.Errorf("left behind: %v, %v", left, err)
		}
	}
}

func TestPresignedPagesAreRenewed(t *testing.T) {
	t.Parallel()
	st, src, file := privateBucket(t), newEntryFiles(t), filepath.Join(t.TempDir(), "list")
	m := mustAppend(t, st, src.grow(10, 1<<20))
	lent := lend(t, st, file, time.Second, 7)
	mustAppend(t, st, src.grow(15, 1<<20)) // three files move from the list to a page
	lend(t, st, file, time.Hour, 7)
	if err := WriteTar(t.Context(), lent, m, io.Discard); err != nil {
		t.Fatal(err)
	}
}

func TestPresignedListOfManyFilesFitsAConfigMap(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	st := privateBucket(t)
	longBackup(t, st, 24_999)
	const first = "live/ledger/ledger_1-1.committed"
	store(t, st, first, []byte("a"))
	file := filepath.Join(t.TempDir(), "list")
	lent := lend(t, st, file, time.Hour, pageFiles)
	list := testkit.Must(os.ReadFile(file))
	if got := get(t, lent, first); string(got) != "a" || len(list) > 300<<10 {
		t.Errorf("got %q with a list of %d bytes", got, len(list))
	}
}

// longBackup stores the manifest and the lists of the backup "live", but not its files.
func longBackup(t *testing.T, st backupstore.Store, last synod.SeqNo) {
	t.Helper()
	m := &Manifest{Name: "live", Last: last}
	for i := range last {
		m.Files = append(m.Files, File{fmt.Sprintf("ledger/ledger_%d-%[1]d.committed", i+1), 1, sha256hex.Sum([]byte("a"))})
	}
	var err error
	m.Files, err = m.fold(t.Context(), st, m.Files)
	if err := errors.Join(err, m.write(t.Context(), st, about)); err != nil {
		t.Fatal(err)
	}
}
