//go:build linux

package vm

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestExtractDiskCopiesOnlyPlainFilesThatFitTheDisk(t *testing.T) {
	if _, err := findTool(exec.LookPath, "debugfs"); err != nil {
		t.Skip(err)
	}
	dir, to := t.TempDir(), t.TempDir()
	ledger := filepath.Join(dir, "ledger")
	succeed(t, os.Mkdir(ledger, 0o700))
	for _, name := range []string{"ledger_1", ".hidden", "two\nlines"} {
		succeed(t, os.WriteFile(filepath.Join(ledger, name), []byte("entries"), 0o600))
	}
	succeed(t, os.Symlink("ledger_1", filepath.Join(ledger, "link")))
	succeed(t, os.Symlink("ledger", filepath.Join(dir, "sealed")))
	disk := filepath.Join(t.TempDir(), "a?b=c,d")
	succeed(t, MakeDisk(t.Context(), disk, dir, DiskMin))
	succeed(t, ExtractDisk(t.Context(), disk, to, "ledger", "sealed"))
	files, _ := filepath.Glob(filepath.Join(to, "*", "*"))
	if text, _ := os.ReadFile(filepath.Join(to, "ledger", "ledger_1")); len(files) != 1 || string(text) != "entries" {
		t.Errorf("got %q with %q, want only ledger_1", files, text)
	}

	succeed(t, os.Truncate(filepath.Join(ledger, "ledger_1"), 2*DiskMin))
	succeed(t, os.Remove(disk))
	succeed(t, MakeDisk(t.Context(), disk, dir, DiskMin))
	if err := ExtractDisk(t.Context(), disk, t.TempDir(), "ledger"); !errors.Is(err, ErrDamaged) {
		t.Errorf("a sparse file larger than the disk: got %v, want ErrDamaged", err)
	}
	succeed(t, os.Truncate(disk, 1000))
	if err := ExtractDisk(t.Context(), disk, t.TempDir(), "ledger"); !errors.Is(err, ErrDamaged) {
		t.Errorf("no file system: got %v, want ErrDamaged", err)
	}
}
