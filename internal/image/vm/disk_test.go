//go:build linux

package vm

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestExtractDiskCopiesOnlyPlainFilesThatFitTheDisk(t *testing.T) {
	tier.Check(t) // which installs e2fsprogs
	if _, err := findTool(exec.LookPath, "debugfs"); err != nil {
		t.Skip(err)
	}
	dir, to := t.TempDir(), t.TempDir()
	ledger := filepath.Join(dir, "ledger")
	testkit.NoError(t, os.Mkdir(ledger, 0o700))
	for _, name := range []string{"ledger_1", ".hidden", "two\nlines"} {
		testkit.NoError(t, os.WriteFile(filepath.Join(ledger, name), []byte("entries"), 0o600))
	}
	testkit.NoError(t, os.Symlink("ledger_1", filepath.Join(ledger, "link")))
	testkit.NoError(t, os.Symlink("ledger", filepath.Join(dir, "sealed")))
	disk := filepath.Join(t.TempDir(), "a?b=c,d")
	testkit.NoError(t, MakeDisk(t.Context(), disk, dir, DiskMin))
	testkit.NoError(t, ExtractDisk(t.Context(), disk, to, "ledger", "sealed"))
	files, _ := filepath.Glob(filepath.Join(to, "*", "*"))
	if text, _ := os.ReadFile(filepath.Join(to, "ledger", "ledger_1")); len(files) != 1 || string(text) != "entries" {
		t.Errorf("got %q with %q, want only ledger_1", files, text)
	}

	testkit.NoError(t, os.Truncate(filepath.Join(ledger, "ledger_1"), 2*DiskMin))
	testkit.NoError(t, os.Remove(disk))
	testkit.NoError(t, MakeDisk(t.Context(), disk, dir, DiskMin))
	if err := ExtractDisk(t.Context(), disk, t.TempDir(), "ledger"); !errors.Is(err, ErrDamaged) {
		t.Errorf("a sparse file larger than the disk: got %v, want ErrDamaged", err)
	}
	testkit.NoError(t, os.Truncate(disk, 1000))
	if err := ExtractDisk(t.Context(), disk, t.TempDir(), "ledger"); !errors.Is(err, ErrDamaged) {
		t.Errorf("no file system: got %v, want ErrDamaged", err)
	}
}

// A disk that counts as damaged is left out of a recovery, although it may have commits that no other has.
func TestFailuresOfTheHostAreNoDamage(t *testing.T) {
	super := make([]byte, 2048)
	super[1024+0x38], super[1024+0x39], super[1024+0xe0] = 0x53, 0xef, 8 // ext4, with a journal
	disk := filepath.Join(t.TempDir(), "disk")
	testkit.NoError(t, os.WriteFile(disk, super, 0o600))
	for _, tc := range []struct {
		e2fsck, debugfs string
		damaged         bool
	}{
		{"echo 'Error writing block 7000 (No space left on device).'; exit 4", "", false},
		{"echo 'Error writing block 7000 (Disk quota exceeded).'; exit 4", "", false},
		{"exit 32", "", false}, // Ctrl-C in the server's terminal
		{"kill -KILL $$", "", false},
		{"", "kill -TERM $$", false},
		{"echo 'Journal superblock is corrupt.'; exit 4", "", true},
		{"", "ulimit -c 0; kill -SEGV $$", true},
	} {
		tools := t.TempDir()
		t.Setenv("PATH", tools)
		for name, script := range map[string]string{"e2fsck": tc.e2fsck, "debugfs": tc.debugfs} {
			testkit.NoError(t, os.WriteFile(filepath.Join(tools, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700)) //nolint:gosec // a program
		}
		if err := ExtractDisk(t.Context(), disk, t.TempDir(), "ledger"); err == nil || errors.Is(err, ErrDamaged) != tc.damaged {
			t.Errorf("%+v: got %v", tc, err)
		}
	}
}
