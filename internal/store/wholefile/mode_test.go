//go:build unix

package wholefile

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestFileModeIsNeverWiderThanAsked writes under the umasks that leave everything and almost nothing.
func TestFileModeIsNeverWiderThanAsked(t *testing.T) {
	old := syscall.Umask(0)
	defer syscall.Umask(old)
	for _, tt := range []struct {
		umask      int
		mode, want fs.FileMode
	}{{0, 0o600, 0o600}, {0, 0o644, 0o644}, {0o077, 0o644, 0o600}, {0o077, 0o600, 0o600}} {
		syscall.Umask(tt.umask)
		name := filepath.Join(t.TempDir(), "key")
		// What was there has another mode, and a file of an earlier release's name is left.
		for _, before := range []string{name, name + ".tmp"} {
			if err := os.WriteFile(before, []byte("old"), 0o666); err != nil { //nolint:gosec // the test's own file
				t.Fatal(err)
			}
		}
		if err := Write(name, []byte("new"), tt.mode); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(name)
		if err != nil || info.Mode().Perm() != tt.want {
			t.Errorf("umask %o, mode %o: %v, %v", tt.umask, tt.mode, info, err)
		}
		if got, err := Read(name); err != nil || string(got) != "new" {
			t.Errorf("read %q, %v", got, err)
		}
	}
}
