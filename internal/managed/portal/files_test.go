package portal

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// TestOpenFilesKeepRecentlyUsed keeps the last used files open, and closes a dropped one when its last user is done.
func TestOpenFilesKeepRecentlyUsed(t *testing.T) {
	dir := t.TempDir()
	open := func(name string, size int64) *openFile {
		t.Helper()
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		return &openFile{File: f, service: "s", name: name, size: size, users: 2}
	}
	closed := func(f *openFile) bool {
		_, err := f.Stat()
		return err != nil
	}
	var l ledgerFiles
	first := open("first", 1)
	l.keep(first)
	if l.use("s", "first") != first || l.use("other", "first") != nil {
		t.Error("the file of another service is used")
	}
	l.release(first)
	for i := range openFilesMax {
		f := open(fmt.Sprint(i), 1)
		l.keep(f)
		l.release(f)
	}
	if closed(first) || l.use("s", "first") != nil {
		t.Error("a file in use was closed, or is still offered")
	}
	if l.release(first); !closed(first) {
		t.Error("a dropped file stays open")
	}
	if f := l.use("s", "0"); f == nil || closed(f) {
		t.Error("a recent file was closed")
	} else {
		l.release(f)
	}
	large := open("large", openBytesMax)
	l.keep(large)
	if l.release(large); closed(large) || len(l.open) != 1 {
		t.Errorf("%d files stay open", len(l.open))
	}
}
