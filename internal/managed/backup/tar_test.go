package backup

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"testing"
)

func TestTarArchiveUnpacksToAValidBackup(t *testing.T) {
	st, err := OpenDir(t.TempDir())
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

// unpack returns a store with the content of a backup's archive.
func unpack(t *testing.T, st Store, m *Manifest) Store {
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
