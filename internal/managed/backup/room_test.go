package backup

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/shortage"
	"synod/internal/managed/backup/backupstore"
)

func TestNoCopyBeginsThatWouldFillTheDisk(t *testing.T) {
	const huge = 1 << 60
	dir := t.TempDir()
	st := backupstore.Dir(dir)
	for name, err := range map[string]error{
		"into a store": st.Put(t.Context(), "a/ledger_1-2.committed", strings.NewReader(""), huge),
		"from a store": new(Manifest).downloadFile(t.Context(), st, File{SizeBytes: huge}, filepath.Join(dir, "copy"), nil),
	} {
		if !errors.Is(err, shortage.ErrDisk) {
			t.Errorf("%s: got %v, want %v", name, err, shortage.ErrDisk)
		}
	}
}
