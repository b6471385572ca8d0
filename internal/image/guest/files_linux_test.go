package guest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestDiskHasOnlyRegularFiles(t *testing.T) {
	for want, create := range map[string]func(path string) error{
		"a symbolic link": func(path string) error { return os.Symlink("other", path) },
		"a FIFO":          func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"a hard link":     func(path string) error { return errors.Join(os.WriteFile(path, nil, 0o600), os.Link(path, path+"2")) },
	} {
		root := t.TempDir()
		if err := errors.Join(os.Mkdir(filepath.Join(root, "ledger"), 0o700), create(filepath.Join(root, "ledger", "f"))); err != nil {
			t.Fatal(err)
		}
		_, readErr := readInput(root, "ledger/f", 10)
		for _, err := range []error{readErr, adoptDir(root, "ledger", os.Getuid(), os.Getgid())} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
	}
}

func TestInputsHaveALimit(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "f"), []byte("abc"), 0o600); err != nil {
		t.Fatal(err)
	}
	if content, err := readInput(root, "f", 3); err != nil || string(content) != "abc" {
		t.Errorf("%q, %v", content, err)
	}
	if _, err := readInput(root, "f", 2); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("a larger file: %v", err)
	}
}
