package wholefile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestNothingIsLeft(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "taken")
	if err := os.MkdirAll(filepath.Join(name, "full"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Write(name, []byte("x"), 0o600); err == nil {
		t.Error("a directory was replaced")
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("left: %v, %v", left, err)
	}
	if _, err := Read(filepath.Join(dir, "none")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
}

func TestCopyDirCopiesFilesButNoLinksAndOverwritesNothing(t *testing.T) {
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "new")
	if err := os.MkdirAll(filepath.Join(from, "a/b"), 0o755); err != nil { //nolint:gosec // the test's own directory
		t.Fatal(err)
	}
	for name, text := range map[string]string{"1": "one", "a/b/2": "two"} {
		if err := os.WriteFile(filepath.Join(from, name), []byte(text), 0o644); err != nil { //nolint:gosec // the test's own file
			t.Fatal(err)
		}
	}
	if err := os.Symlink("1", filepath.Join(from, "link")); err != nil {
		t.Skip(err)
	}
	if err := CopyDir(t.Context(), to, from); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(to, "a/b/2")); err != nil || string(text) != "two" {
		t.Errorf("got %q, %v, want two", text, err)
	}
	if _, err := os.Lstat(filepath.Join(to, "link")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a link was copied: %v", err)
	}
	if err := CopyDir(t.Context(), to, from); !errors.Is(err, fs.ErrExist) {
		t.Errorf("copy over files: %v", err)
	}
	if err := CopyDir(t.Context(), filepath.Join(to, "empty"), filepath.Join(from, "missing")); err != nil {
		t.Errorf("a missing directory: %v", err)
	}
}
