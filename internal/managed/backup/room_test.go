package backup

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/shortage"
)

func TestNoCopyBeginsThatWouldFillTheDisk(t *testing.T) {
	const huge = 1 << 60
	dir := t.TempDir()
	st := &dirStore{root: dir}
	_, _, fromNode := (&Nodes{o: NodesOptions{Scratch: dir}}).file("/", "ledger_1-2.committed", huge).fetch(t.Context(), nil)
	for name, err := range map[string]error{
		"from a node":  fromNode,
		"into a store": st.Put(t.Context(), "a/ledger_1-2.committed", strings.NewReader(""), huge),
		"from a store": new(Manifest).downloadFile(t.Context(), st, File{SizeBytes: huge}, filepath.Join(dir, "copy"), nil),
	} {
		if !errors.Is(err, shortage.ErrDisk) {
			t.Errorf("%s: got %v, want %v", name, err, shortage.ErrDisk)
		}
	}
}
